//! Parses the columns of a lease record of either family.

/// The mistakes of one record, each after the name of its column.
#[derive(Default)]
pub(crate) struct Columns(pub(crate) Vec<String>);

pub(crate) fn given(text: &Option<String>) -> Option<&str> {
    text.as_deref().filter(|text| !text.is_empty())
}

impl Columns {
    pub(crate) fn fail(&mut self, column: &str, cause: &str) {
        self.0.push(format!("{column}: {cause}"));
    }

    /// Returns `None` if the text is absent or wrong.
    pub(crate) fn parse<T>(
        &mut self,
        column: &str,
        text: &Option<String>,
        parse: fn(&str) -> Result<T, String>,
    ) -> Option<T> {
        parse(given(text)?).inspect_err(|cause| self.fail(column, cause)).ok()
    }

    pub(crate) fn is_declined(&mut self, state: &Option<String>) -> bool {
        let parse = |text: &str| match text {
            "active" | "declined" => Ok(text == "declined"),
            _ => Err(format!("`{text}` is not a valid state; use `active` or `declined`")),
        };
        self.parse("state", state, parse) == Some(true)
    }
}

/// Only an active lease needs a client: dhcpd and Kea forget the one that declined an address.
pub(crate) fn needs_client(state: &Option<String>) -> bool {
    matches!(given(state), None | Some("active"))
}
