//! Whether the provider has verified a person's email address (OpenID Connect Core section 5.1).

use serde_json::Value;

pub(crate) const EMAIL: &str = "email";

/// Returns `email_verified` for the first address in these sets of claims, or `None` if it is absent.
/// If the ID token and UserInfo disagree, the address is unverified.
pub(crate) fn is_verified(claims: &[Value]) -> Option<bool> {
    let address = claims.iter().find_map(|set| set.get(EMAIL))?;
    let about_it = claims.iter().filter(|set| set.get(EMAIL).is_none_or(|other| other == address));
    about_it.filter_map(|set| set.get("email_verified")?.as_bool()).min()
}
