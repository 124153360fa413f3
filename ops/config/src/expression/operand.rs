//! The left side of a comparison.

use super::names::{self, Kind};
use replication_ledger::{ClassFamily, Octets, Operation, Part, Question, Slice, Test, Value};

/// A value that is compared with constants.
pub(super) struct Operand {
    pub(super) value: Value,
    pub(super) ignores_case: bool,
}

impl Operand {
    /// Returns the part of a field that this is, if data formats before 9 can express it.
    fn part(&self) -> Option<Part> {
        let [Operation::Field(field, Slice { start, end })] = self.value.operations[..] else {
            return None;
        };
        let end = end.map_or(Ok(u16::MAX), u16::try_from).ok()?;
        Some(Part { field, start: start.try_into().ok()?, end, ignores_case: self.ignores_case })
    }

    /// Returns the type of the constants that it can be compared with.
    pub(super) fn kind(&self, family: ClassFamily) -> Kind {
        let mut operations = self.value.operations.iter();
        let outermost = operations.rfind(|operation| !matches!(operation, Operation::Slice(_)));
        match (self.part(), outermost) {
            (Some(part), _) => names::kind(part, family),
            // `hex(chaddr, "") = 1234` would compare the characters as one binary number.
            (
                None,
                Some(
                    Operation::Hex { .. }
                    | Operation::Digits { .. }
                    | Operation::Lower
                    | Operation::Upper,
                ),
            ) => Kind::Text,
            (None, _) => Kind::Any,
        }
    }

    /// Returns a constant in the form in which it is compared.
    pub(super) fn normalized(&self, mut octets: Vec<u8>) -> Octets {
        if self.ignores_case {
            octets.make_ascii_lowercase();
        }
        octets.into()
    }

    /// Returns the value to evaluate, in lowercase if the comparison ignores case.
    pub(super) fn folded(&self) -> Value {
        let mut value = self.value.clone();
        value.operations.extend(self.ignores_case.then_some(Operation::Lower));
        value
    }

    /// Returns the question whether the operand passes a test.
    pub(super) fn question(&self, test: Test) -> Question {
        match self.part() {
            Some(part) => Question::Value(part, test),
            None => Question::Computed(self.folded(), test),
        }
    }
}
