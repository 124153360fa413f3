//! The binary `leasehold`: see `commands`.

use std::process::ExitCode;

// RocksDB and the packet threads allocate from many threads. With the arenas of jemalloc, they do
// not wait for each other.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The libstdc++ in this program calls it, and glibc has it only since 2.36.
#[expect(unsafe_code, reason = "it has the signature and the meaning of that in glibc")]
#[unsafe(no_mangle)]
extern "C" fn arc4random() -> u32 {
    rand::random()
}

fn main() -> ExitCode {
    ops::commands::run()
}
