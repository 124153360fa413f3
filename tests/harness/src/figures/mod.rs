//! Measured figures in the documentation. `leasehold-bench` writes them, and `tests/tidy` checks
//! that the pages agree.

pub mod quotes;
pub mod sections;
