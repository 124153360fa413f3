//! Returns unused memory to the kernel.

use std::{panic, thread};

/// Keeps glibc from raising its trim threshold whenever a large block is freed. Each thread would
/// retain that much at the end of its heap, which [`release_unused`] does not release.
pub fn pin_trim_threshold() {
    #[cfg(target_env = "gnu")]
    #[expect(unsafe_code, reason = "no crate here wraps mallopt")]
    // SAFETY: it takes no pointers, and sets the parameter to its default value.
    unsafe {
        nix::libc::mallopt(nix::libc::M_TRIM_THRESHOLD, 128 << 10);
    }
}

/// Runs work that makes many temporary allocations in a new thread, or in this one if none can be
/// started. glibc caches hundreds of freed blocks until their thread ends, and each of them can
/// keep a page resident.
pub fn in_temporary_thread<T: Send>(mut work: impl FnMut() -> T + Send) -> T {
    let joined = thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, &mut work).map(thread::ScopedJoinHandle::join)
    });
    match joined {
        Ok(result) => result.unwrap_or_else(|payload| panic::resume_unwind(payload)),
        Err(_) => work(),
    }
}

/// Releases the free pages inside the heap. After a burst of link changes, glibc would keep them.
pub fn release_unused() {
    #[cfg(target_env = "gnu")]
    #[expect(unsafe_code, reason = "no crate here wraps malloc_trim")]
    // SAFETY: it has no preconditions, and is thread-safe.
    unsafe {
        nix::libc::malloc_trim(0);
    }
}
