//! Members over a simulated network, under virtual time, on a deterministic runtime.

mod damage;
mod distance;
mod firewalls;
mod forwarding;
mod idle;
mod isolation;
mod merges;
mod openraft_simulation;
mod questions;
mod reach;
mod rollback;
mod simulation;
mod startup;
#[path = "../support/mod.rs"]
mod support;
