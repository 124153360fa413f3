//! The binary `leasehold`: see `commands`.

use std::process::ExitCode;

// RocksDB and the packet threads allocate from many threads. With the arenas of jemalloc, they do
// not wait for each other.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Without its background thread, jemalloc returns the unused pages of an arena only while that arena
/// is busy. The memory of the start and of each burst would stay resident.
#[expect(unsafe_code, reason = "jemalloc reads this symbol as a pointer to a C string")]
#[unsafe(export_name = "malloc_conf")]
static ALLOCATOR_OPTIONS: &[u8; 48] = b"background_thread:true,max_background_threads:1\0";

/// The libstdc++ in this program calls it, and glibc has it only since 2.36.
#[expect(unsafe_code, reason = "it has the signature and the meaning of that in glibc")]
#[unsafe(no_mangle)]
extern "C" fn arc4random() -> u32 {
    rand::random()
}

fn main() -> ExitCode {
    ops::commands::run()
}
