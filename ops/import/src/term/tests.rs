use super::*;
use crate::condition::{Condition, Relation};
use proptest::prelude::*;

fn circuit() -> Term {
    Term::field("relay.circuit-id", Kind::Any)
}

fn hardware() -> Term {
    Term::concat([Term::field("htype", Kind::Number), Term::field("chaddr", Kind::Octets)])
}

fn decimal(bits: u8) -> Digits {
    Digits::new(10, bits, b"-").expect("the notation is valid")
}

#[test]
fn terms_are_simplified() {
    for (term, expected) in [
        (
            Term::concat(["a".into(), "b".into(), circuit(), "".into()]),
            r#""ab" + relay.circuit-id"#,
        ),
        (circuit().slice(2, Some(8)).slice(1, Some(9)), "relay.circuit-id[3..8]"),
        (circuit().slice(-4, None).slice(0, Some(2)), "relay.circuit-id[-4..][0..2]"),
        (hardware().slice(1, Some(7)), "chaddr[0..6]"),
        (hardware().slice(0, Some(1)), "htype"),
        (hardware().slice(-6, None), "(htype + chaddr)[-6..]"),
        (
            Term::first([Term::Absent, circuit(), "".into(), hardware()]),
            r#"first(relay.circuit-id, "")"#,
        ),
        (Term::from(vec![1, 2, 0, 0]).digits(decimal(16)), r#""258-0""#),
        (Term::from(vec![1, 0xab]).hex(b":").cased(Case::Upper), r#""01:AB""#),
    ] {
        assert_eq!(term.text(), expected);
    }
    assert_eq!(Term::from(vec![1]).digits(decimal(16)), Term::Absent);
}

#[test]
fn plain_fields_keep_their_ordinary_comparisons() {
    let equals = |term: Term, text: &str| term.compare(Relation::Among, &text.into());
    for (condition, expected) in [
        (equals(circuit().slice(0, Some(2)), "ab"), r#"relay.circuit-id starts-with "ab""#),
        (equals(circuit().slice(-2, None), "ab"), r#"relay.circuit-id ends-with "ab""#),
        (equals(circuit().slice(-3, None), "ab"), r#"relay.circuit-id[-3..] = "ab""#),
        (equals(circuit().cased(Case::Lower), "a"), r#"relay.circuit-id ignoring-case = "a""#),
        (equals(circuit().hex(b""), "0A"), r#"hex(relay.circuit-id, "") = "0A""#),
        (hardware().compare(Relation::Among, &circuit()), "htype + chaddr = relay.circuit-id"),
        (circuit().digits(decimal(8)).exists(), "exists relay.circuit-id"),
    ] {
        assert_eq!(condition.text().as_deref(), Ok(expected));
    }
    assert_eq!(equals(circuit().cased(Case::Lower), "A"), Condition::NEVER);
    assert_eq!(Term::field("htype", Kind::Number).among(vec![vec![0, 1]]), Condition::NEVER);
    assert!(equals(Term::Address, "abcd").text().is_err());
}

#[test]
fn large_terms_are_refused() {
    assert!(Term::concat(vec![circuit(); 32]).bounded().is_ok());
    assert!(Term::concat(vec![circuit(); 33]).bounded().is_err());
    let nested =
        |levels| (0..levels).fold(circuit(), |inner, _| Term::concat([circuit(), inner.hex(b"")]));
    assert!(nested(7).bounded().is_ok());
    assert!(nested(8).bounded().is_err());
    assert!(Term::concat([circuit(), vec![0; 256].into()]).bounded().is_err());
}

proptest! {
    /// Simplifying a term and then filling in its fields must give the same as the opposite order.
    #[test]
    fn simplified_ranges_select_the_same_octets(
        value in prop::option::of(prop::collection::vec(any::<u8>(), 0..8)),
        prefix in prop::collection::vec(any::<u8>(), 0..3),
        ranges in prop::collection::vec((-9..9i64, prop::option::of(-9..9i64)), 1..4),
    ) {
        let build = |field: Term| {
            let whole = Term::concat([prefix.clone().into(), field]);
            ranges.iter().fold(whole, |term, (start, end)| term.slice(*start, *end))
        };
        let value = value.map_or(Term::Absent, Term::Constant);
        prop_assert_eq!(build(circuit()).replacing(&|_| Some(value.clone())), build(value));
    }
}
