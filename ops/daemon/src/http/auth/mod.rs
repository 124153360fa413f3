//! Authentication and authorization: tokens, and the sessions of browsers.

pub(crate) mod gate;
pub(crate) mod refusals;
pub(crate) mod sign_in;
pub mod token_store;
pub(crate) mod tokens;
