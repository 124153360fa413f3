//! The macro for the tables of options of both families.

/// Defines a constant of `OptionCode` and a row of `DEFINITIONS` for each option.
macro_rules! table {
    ($($code:literal $constant:ident $name:literal $format:ident $source:literal)*) => {
        impl OptionCode {
            $(#[doc = concat!("`", $name, "`, ", $source, ".")]
            pub const $constant: Self = Self($code);)*
        }

        static DEFINITIONS: [OptionDefinition; [$($code),*].len()] = [
            $(OptionDefinition {
                code: OptionCode($code),
                name: $name,
                format: Format::$format,
                source: $source,
            }),*
        ];
    };
}

pub(crate) use table;
