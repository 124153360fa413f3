//! # The test harness: members as processes, clients, a load generator and a checker
//!
//! Tests run the `leasehold` binary as a process. They use it like operators and relay agents:
//! through sockets, files and exit statuses. A test judges a cluster by the replies that its
//! clients received, and not by the reports of a member.
//!
//! This library uses none of our other crates. A codec that the server uses, too, would hide its
//! own faults. So [`packet`] and [`load`] encode and decode messages by the documents.
//!
//! Tests wait for conditions with [`wait`], and not for a fixed time.

pub mod authentication;
pub mod bootstrap;
pub mod check;
pub mod client;
pub mod client6;
pub mod cluster;
pub mod figures;
pub mod holders6;
pub mod hostile;
pub mod lab;
pub mod load;
pub mod many_subnets;
pub mod member;
pub mod netns;
pub mod packet;
pub mod packet6;
pub mod pages;
mod ports;
pub mod process;
pub mod radius;
pub mod random;
pub mod requestor;
pub mod rolling_restart;
pub mod site;
pub mod stream;
pub mod subscribers;
pub mod task;
pub mod tier;
pub mod wait;
