//! The JSON shapes of `/sign-in`.

use crate::tokens::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The session of a browser.
pub const SIGN_IN_PATH: &str = "/sign-in";
/// Makes a [`SignInLink`].
pub const SIGN_IN_LINK_PATH: &str = "/sign-in/link";
/// A sign-in by OpenID Connect.
pub const SIGN_IN_OIDC_PATH: &str = "/sign-in/oidc";

/// The user that is signed in with a browser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignedInUser {
    /// The name of the responding member.
    pub member: String,
    /// True if the member serves clients.
    pub serves: bool,
    /// The name of the token or person; null if no user is signed in.
    pub name: Option<String>,
    /// The role of the token or person.
    pub role: Option<Permission>,
    /// The label of the subnets to which the user's changes are limited; null if there is no limit.
    #[serde(default)]
    pub label: Option<String>,
    /// The end of the session, as a Unix timestamp.
    pub until: Option<u64>,
    /// The URL of this console for single sign-on, if the member has a provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub single_sign_on: Option<String>,
}

/// A one-time sign-in link: `/#link?secret=…` on the same port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignInLink {
    /// The secret: 64 hexadecimal digits.
    pub secret: String,
    /// The number of seconds for which the link is valid.
    pub seconds: u64,
    /// The URL of the console for other machines, if the port listens on all addresses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// The link that a browser has opened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OpenedLink {
    /// The secret.
    pub secret: String,
}

/// A pending sign-in at the OpenID Connect provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProviderPage {
    /// The URL to redirect the browser to.
    pub url: String,
}

/// The parameters with which the provider has sent the browser back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProviderReply {
    /// The authorization code.
    pub code: String,
    /// The OAuth `state` parameter.
    pub state: String,
}
