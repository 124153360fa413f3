//! # ops-oidc: the client of an OpenID Connect provider
//!
//! It uses the authorization code flow with PKCE. The crate `openidconnect` speaks the protocol and
//! verifies the ID token. `provider` has the steps, `transport` the HTTP calls, and `person` reads a
//! name and groups from the claims.
//!
//! All calls block. The caller passes the time and the random values, and keeps the sessions.

mod email;
mod person;
mod provider;
mod transport;

pub use person::Person;
pub use provider::{Attempt, Provider, ProviderFiles, SignInError};
