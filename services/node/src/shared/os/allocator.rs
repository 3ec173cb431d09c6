//! The memory allocator of the process.

/// The system's allocator needed a sixth of the CPU time of each message. This one needs less.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns freed memory to the operating system. The allocator does this by itself only while it is
/// busy, so an idle process would keep the memory of its last burst or password check.
pub(crate) fn return_freed_memory() {
    // SAFETY: the function takes no pointers, and any thread may call it at any time.
    unsafe { libmimalloc_sys::mi_collect(true) }
}
