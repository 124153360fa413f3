//! The description of the API.

/// The description in OpenAPI 3.1.
pub const OPENAPI_PATH: &str = "/openapi.json";
