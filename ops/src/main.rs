//! The binary `leasehold`: see `commands`.

use std::process::ExitCode;

// RocksDB and the packet threads allocate from many threads. With the arenas of jemalloc, they do
// not wait for each other.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    ops::commands::run()
}
