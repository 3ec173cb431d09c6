//! Simulated random numbers and time for the simulating thread. Both depend only on the seed, so
//! that a seed determines the whole run. All code that asks the system for them (maps, ids, jitter,
//! timestamps) gets the simulated values; other threads get the real ones.

use libc::{c_int, c_long, c_uint, c_void, clockid_t, size_t, ssize_t, timespec};
use std::cell::Cell;

thread_local! {
    /// State of the random generator. `None` uses the system's.
    static RANDOM_STATE: Cell<Option<u64>> = const { Cell::new(None) };
    /// Milliseconds since 1970. `None` uses the system's time.
    static SIMULATED_UNIX_MS: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Start time of every simulation: 2023-11-14T22:13:20Z.
const SIMULATION_START_UNIX_MS: u64 = 1_700_000_000_000;

/// From now on this thread uses simulated random numbers and time.
pub(crate) fn simulate_on_this_thread(seed: u64) {
    RANDOM_STATE.set(Some(seed));
    set_elapsed_ms(0);
}

/// Sets the time to this many milliseconds after the start.
pub(crate) fn set_elapsed_ms(ms: u64) {
    SIMULATED_UNIX_MS.set(Some(SIMULATION_START_UNIX_MS + ms));
}

/// The simulated time in milliseconds since 1970.
pub(crate) fn simulated_unix_ms() -> u64 {
    SIMULATION_START_UNIX_MS + elapsed_ms()
}

/// Milliseconds since the start; 0 outside simulations.
pub(crate) fn elapsed_ms() -> u64 {
    SIMULATED_UNIX_MS.get().map_or(0, |now| now - SIMULATION_START_UNIX_MS)
}

/// SplitMix64, from Steele, Lea and Flood, "Fast splittable pseudorandom number
/// generators", 2014.
fn next_random_number(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut z = *state;
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Replaces the C library's function of this name.
///
/// # Safety
///
/// As for the original: `buffer` must be writable for `length` bytes.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut c_void, length: size_t, flags: c_uint) -> ssize_t {
    let Ok(Some(mut state)) = RANDOM_STATE.try_with(Cell::get) else {
        // SAFETY: the same arguments under the same conditions.
        let filled_bytes: c_long =
            unsafe { libc::syscall(libc::SYS_getrandom, buffer, length, flags) };
        return filled_bytes as ssize_t;
    };
    if length == 0 {
        return 0;
    }

    // SAFETY: the caller promises that the buffer is writable for this length.
    let bytes = unsafe { std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length) };
    for chunk in bytes.chunks_mut(8) {
        chunk.copy_from_slice(&next_random_number(&mut state).to_le_bytes()[..chunk.len()]);
    }
    RANDOM_STATE.set(Some(state));
    length as ssize_t
}

/// Replaces the C library's function of this name. Only the time of day is simulated here; the
/// runtime simulates all other clocks.
///
/// # Safety
///
/// As for the original: `time` must be writable.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
    let now = SIMULATED_UNIX_MS.try_with(Cell::get).ok().flatten();
    match now.filter(|_| clock == libc::CLOCK_REALTIME) {
        Some(now) => {
            let nanos = (now % 1_000) * 1_000_000;
            let now = timespec { tv_sec: (now / 1_000) as i64, tv_nsec: nanos as i64 };
            // SAFETY: the caller promises that it is writable.
            unsafe { time.write(now) };
            0
        }
        // SAFETY: the same arguments under the same conditions.
        None => unsafe { libc::syscall(libc::SYS_clock_gettime, clock, time) as c_int },
    }
}
