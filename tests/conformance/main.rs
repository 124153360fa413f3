//! The conformance suite. It has a module for each document, and a file for each section.
//!
//! Tests use only datagrams and connections. One server is started for all tests that need the same
//! settings. Each test has clients of its own, so tests can run in any order and at the same time.

mod dtv;
mod fixture;
mod foreign_decoder;
mod leasequery6;
mod lq01;
mod rfc1534;
mod rfc2131;
mod rfc2563;
mod rfc3011;
mod rfc3046;
mod rfc3118;
mod rfc3396;
mod rfc3442;
mod rfc3527;
mod rfc4039;
mod rfc4361;
mod rfc4388;
mod rfc4702;
mod rfc5010;
mod rfc5107;
mod rfc6148;
mod rfc6607;
mod rfc6925;
mod rfc6926;
mod rfc7724;
mod rfc8357;
mod rfc8910;
mod rfc8925;
mod rfc9915;
mod test_links;
