use super::*;
use proptest::prelude::*;
use std::cell::Cell;

/// A message that has only option 60.
#[derive(Default)]
struct VendorClass {
    octets: Vec<u8>,
    too_long: Cell<u32>,
}

impl Fields for VendorClass {
    fn get<'s>(&'s self, field: Field, _: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        (field == Field::Option(60)).then_some(&self.octets[..])
    }

    fn note_too_long(&self) {
        self.too_long.set(self.too_long.get() + 1);
    }
}

fn option(code: u8) -> Operation {
    Operation::Field(Field::Option(code), Slice::default())
}

fn constant(text: &str) -> Operation {
    Operation::Constant(text.as_bytes().into())
}

fn digits(base: u8, width: u8) -> Operation {
    Operation::Digits { base, width, separator: b"-"[..].into() }
}

/// Returns the result, and the number of results that were too long.
fn run(octets: &[u8], operations: &[Operation]) -> (Option<Vec<u8>>, u32) {
    let fields = VendorClass { octets: octets.to_vec(), ..VendorClass::default() };
    let result = Value { operations: operations.to_vec() }.evaluate(&fields);
    (result.map(|result| result.to_vec()), fields.too_long.get())
}

#[test]
fn offsets_count_from_either_end_and_stay_within_the_value() {
    let slice = |start, end| Slice { start, end }.of(b"abcd");
    assert_eq!(slice(1, Some(3)), b"bc");
    assert_eq!(slice(-3, None), b"bcd");
    assert_eq!(slice(-9, Some(-1)), b"abc");
    assert_eq!(slice(2, Some(9)), b"cd");
    assert_eq!(slice(-1, Some(1)), b"");
    assert_eq!(slice(i32::MAX, Some(i32::MIN)), b"");
}

#[test]
fn numbers_are_formatted_in_every_base_and_width() {
    let format = |octets: &[u8], operation| run(octets, &[option(60), operation]).0;
    let hex = Operation::Hex { separator: b":"[..].into() };
    assert_eq!(format(&[0, 10, 255], hex.clone()).unwrap(), b"00:0a:ff");
    assert_eq!(format(&[], hex).unwrap(), b"");
    assert_eq!(format(&[0, 10, 255], digits(16, 1)).unwrap(), b"0-a-ff");
    assert_eq!(format(&[0, 20, 1, 0], digits(10, 2)).unwrap(), b"20-256");
    assert_eq!(format(&[255; 4], digits(2, 4)).unwrap(), [b'1'; 32]);
    assert_eq!(format(&[0, 20, 1], digits(10, 2)), None);
}

#[test]
fn an_absent_argument_makes_the_result_absent_except_in_first() {
    assert_eq!(run(b"a", &[option(60), option(12), Operation::Concatenate]), (None, 0));
    assert_eq!(run(b"a", &[option(12), Operation::Upper]), (None, 0));
    assert_eq!(run(b"a", &[option(12), option(60), Operation::First]).0.unwrap(), b"a");
    assert_eq!(run(b"", &[option(60), constant("b"), Operation::First]).0.unwrap(), b"");
    assert_eq!(run(b"a", &[option(12), option(12), Operation::First]), (None, 0));
}

#[test]
fn a_result_of_more_than_255_octets_is_absent_and_reported() {
    let appended = [option(60), constant("x"), Operation::Concatenate];
    assert_eq!(run(&[0; 254], &appended).0.map(|result| result.len()), Some(255));
    assert_eq!(run(&[0; 255], &appended), (None, 1));
    let with_default = [option(60), constant("short"), Operation::First];
    assert_eq!(run(&[0; 256], &with_default), (Some(b"short".to_vec()), 1));
    let end_of_field = Operation::Field(Field::Option(60), Slice { start: -2, end: None });
    assert_eq!(run(&[7; 1000], &[end_of_field]), (Some(vec![7, 7]), 0));
}

#[test]
fn damaged_values_have_no_result() {
    let too_deep = [vec![constant("a"); 9], vec![Operation::Concatenate; 8]].concat();
    let too_many = [vec![constant("a")], vec![Operation::Lower; 64]].concat();
    for operations in [
        vec![],
        vec![Operation::Concatenate],
        vec![constant("a"), constant("b")],
        vec![constant("a"), digits(1, 1)],
        vec![constant("a"), digits(17, 1)],
        vec![constant("a"), digits(10, 0)],
        too_deep,
        too_many,
    ] {
        assert_eq!(run(b"", &operations).0, None, "{operations:?}");
    }
}

fn any_operation() -> impl Strategy<Value = Operation> {
    let octets = || prop::collection::vec(any::<u8>(), 0..300).prop_map(Octets::from);
    prop_oneof![
        Just(option(60)),
        octets().prop_map(Operation::Constant),
        any::<(i32, Option<i32>)>().prop_map(|(start, end)| Operation::Slice(Slice { start, end })),
        Just(Operation::Concatenate),
        Just(Operation::First),
        Just(Operation::Upper),
        octets().prop_map(|separator| Operation::Hex { separator }),
        (0..20u8, 0..6u8).prop_map(|(base, width)| digits(base, width)),
    ]
}

proptest! {
    #[test]
    fn any_operations_give_a_bounded_result_or_none(
        octets in prop::collection::vec(any::<u8>(), 0..300),
        rest in prop::collection::vec(any_operation(), 0..5),
    ) {
        let operations = [vec![option(60)], rest].concat();
        let (result, too_long) = run(&octets, &operations);
        prop_assert!(result.is_none_or(|result| result.len() <= Value::LEN_MAX));
        prop_assert!(too_long as usize <= operations.len());
    }
}
