//! DHCPv4 messages and their options.

pub mod authentication_code;
pub mod codepoints;
pub mod message;
pub mod message_type;
pub mod options;
pub mod relaying;
pub mod writer;

#[cfg(test)]
mod properties_tests;
