//! Log stores for tests and simulation: one in memory, and one that injects faults.

pub mod faults;
pub mod memory;
