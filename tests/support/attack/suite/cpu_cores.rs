//! Keeps a thread on certain CPU cores, so that the attacker's own work does not delay the server.

pub fn pin_current_thread(cores: &[usize]) {
    // SAFETY: an all-zero set is valid, and the kernel reads no more than the given size.
    let result = unsafe {
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        cores.iter().for_each(|core| libc::CPU_SET(*core, &mut set));
        libc::sched_setaffinity(0, size_of_val(&set), &raw const set)
    };
    assert_eq!(result, 0, "cannot use the cores {cores:?}: {}", std::io::Error::last_os_error());
}
