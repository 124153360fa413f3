//! Enums that are strings in JSON, and to which a later release may add values.

/// Defines an enum with one more variant, `Other`, for any string that is not listed. A command
/// may call a newer member, and must still show its answer.
macro_rules! open_enum {
    (
        $(#[doc = $doc:literal])+
        $name:ident { $($(#[doc = $variant_doc:literal])+ $variant:ident = $text:literal,)+ }
    ) => {
        $(#[doc = $doc])+
        #[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        pub enum $name {
            $($(#[doc = $variant_doc])+ #[serde(rename = $text)] $variant,)+
            /// A value that only a newer member knows.
            #[serde(untagged)]
            Other(String),
        }

        /// The default is no value at all.
        impl Default for $name {
            fn default() -> $name {
                $name::Other(String::new())
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(match self {
                    $($name::$variant => $text,)+
                    $name::Other(text) => text,
                })
            }
        }

        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                utoipa::openapi::ObjectBuilder::new()
                    .schema_type(utoipa::openapi::Type::String)
                    .description(Some("Later releases may return values not listed here."))
                    .enum_values(Some([$($text),+]))
                    .into()
            }
        }

        impl utoipa::ToSchema for $name {}
    };
}
pub(crate) use open_enum;

#[cfg(test)]
mod tests {
    use crate::cluster::{MemberMode, MemberRole};
    use crate::leases::LeaseState;
    use replication_ledger::{BindingState, Role};
    use replication_member::Mode;
    use serde_json::json;

    #[test]
    fn values_have_the_names_that_metrics_and_queries_use() {
        for state in BindingState::ALL {
            assert_eq!(json!(LeaseState::from(state)), state.as_str());
        }
        for mode in Mode::ALL {
            assert_eq!(json!(MemberMode::from(mode)), mode.as_str());
        }
        for role in [Role::Server, Role::Witness] {
            assert_eq!(json!(MemberRole::from(role)), role.as_str());
        }
    }

    #[test]
    fn a_value_of_a_newer_member_is_shown_as_it_came() {
        let read = |text| serde_json::from_value::<LeaseState>(json!(text)).expect("any string");
        assert_eq!(read("active"), LeaseState::Active);
        let state = read("delegated");
        assert_eq!((state.to_string(), json!(state)), ("delegated".to_owned(), json!("delegated")));
    }
}
