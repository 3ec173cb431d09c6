//! The threads of this process with their state and CPU time. This includes threads that are not
//! tasks, such as those of the embedded stores and the Raft log. Read from `/proc`; the list is
//! empty where `/proc` does not exist.

use crate::process_metrics::parse_cpu_seconds;
use serde::Serialize;
use std::fs;

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ProcessThread {
    /// The thread id of the operating system.
    pub id: u32,
    /// The system keeps at most 15 bytes.
    pub name: String,
    /// `R`: running, `S`: sleeping, `D`: waiting for a disk.
    pub state: String,
    pub cpu_seconds: f64,
}

pub fn list_threads() -> Vec<ProcessThread> {
    let Ok(entries) = fs::read_dir("/proc/self/task") else { return Vec::new() };
    let mut threads: Vec<ProcessThread> = entries
        .filter_map(|entry| {
            let folder = entry.ok()?;
            let id = folder.file_name().to_str()?.parse().ok()?;
            parse_thread(id, &fs::read_to_string(folder.path().join("stat")).ok()?)
        })
        .collect();
    threads.sort_by_key(|thread| thread.id);
    threads
}

fn parse_thread(id: u32, stat: &str) -> Option<ProcessThread> {
    let (before, after_name) = stat.rsplit_once(')')?;
    let (_, name) = before.split_once('(')?;
    let state = after_name.split_whitespace().next()?.to_owned();
    Some(ProcessThread { id, name: name.to_owned(), state, cpu_seconds: parse_cpu_seconds(stat)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thread_name_may_contain_parentheses() {
        let stat = "7 (a) b) c) S 1 7 7 0 -1 4194560 900 0 3 0 120 45 8 9 20 0 12 0 100";
        let expected =
            ProcessThread { id: 7, name: "a) b) c".into(), state: "S".into(), cpu_seconds: 1.65 };
        assert_eq!(parse_thread(7, stat), Some(expected));
        assert_eq!(parse_thread(7, ""), None);
    }

    #[test]
    fn current_thread_is_listed() {
        assert!(list_threads().iter().any(|thread| thread.state == "R"));
    }
}
