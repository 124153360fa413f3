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
/// The single sign-on settings.
pub const SINGLE_SIGN_ON_PATH: &str = "/v1/single-sign-on";

/// The user who is signed in to the web console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignedInUser {
    /// The name of the responding member.
    pub member: String,
    /// True if the member that hosts this console serves DHCP clients.
    pub serves: bool,
    /// The name of the signed-in user, or of the token used to sign in; null if no one is signed
    /// in.
    pub name: Option<String>,
    /// The signed-in user's role.
    pub role: Option<Permission>,
    /// If set, the user can make changes only in subnets that have this label. Null if there is no
    /// such restriction.
    #[serde(default)]
    pub label: Option<String>,
    /// When the session expires, as a Unix timestamp.
    pub until: Option<u64>,
    /// The web console URL to use for single sign-on. Set only if this member is configured to use
    /// an OpenID Connect provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub single_sign_on: Option<String>,
}

/// A single-use link for signing in to the web console. To sign in, browse to the member's admin
/// port and open the path `/#link?secret=<secret>`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignInLink {
    /// The secret to include in the sign-in link (64 hexadecimal digits).
    pub secret: String,
    /// The number of seconds for which the sign-in link is valid.
    pub seconds: u64,
    /// The URL at which other machines can reach the web console. Set only if the admin API listens
    /// on a wildcard address, such as 0.0.0.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// A request to sign in with a single-use link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OpenedLink {
    /// The secret from the sign-in link.
    pub secret: String,
}

/// The location of the OpenID Connect provider's sign-in page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProviderPage {
    /// The URL to redirect the browser to.
    pub url: String,
}

/// The parameters that the OpenID Connect provider supplied when it redirected the browser back to
/// the console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProviderReply {
    /// The OAuth authorization code.
    pub code: String,
    /// The OAuth `state` parameter.
    pub state: String,
}

/// The single sign-on settings of the responding member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SingleSignOnStatus {
    /// The OpenID Connect provider; null if member.toml has no `[admin.oidc]` section.
    pub provider: Option<SignOnProvider>,
}

/// The settings for an OpenID Connect provider, without the client secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignOnProvider {
    /// The provider's issuer URL.
    pub issuer: String,
    /// The client ID issued by the provider.
    pub client_id: String,
    /// The URL to which the provider redirects the browser after sign-in.
    pub redirect_uri: String,
    /// The claim that lists a user's groups.
    pub groups_claim: String,
    /// The lifetime of a session, in seconds.
    pub session_seconds: u32,
    /// The groups whose users may sign in.
    pub groups: Vec<SignOnGroup>,
}

/// The mapping of one of the provider's groups to a role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignOnGroup {
    /// The group's name at the provider.
    pub name: String,
    /// The role given to the group's users.
    pub role: Permission,
}
