//! Finds the commands and examples of the handbook, and runs commands exactly as it prints them.

use std::env;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Folder of PostgreSQL's programs in Linux distributions that do not add them to the path.
const POSTGRES_VERSIONS_FOLDER: &str = "/usr/lib/postgresql";

/// The code blocks in one language, from a page such as `operate/backup.md` or from all pages of a
/// folder such as `guides`. Blocks in lists lose their indentation.
pub fn find_code_blocks(page_or_folder: &str, language: &str) -> Vec<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../services/docs").join(page_or_folder);
    let pages = match fs::read_dir(&path) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(_) => vec![path],
    };

    let mut blocks = Vec::new();
    for page in pages {
        let text = fs::read_to_string(&page).unwrap_or_else(|e| panic!("{}: {e}", page.display()));
        for rest in text.split(&format!("```{language}\n")).skip(1) {
            let (block, _) = rest.split_once("```").expect("the code block has no end");
            let indentation = block.rsplit('\n').next().unwrap_or_default();
            let lines = block.lines().map(|line| line.strip_prefix(indentation).unwrap_or(line));
            blocks.push(lines.map(|line| format!("{line}\n")).collect());
        }
    }
    blocks
}

/// The command on a page that begins with these words. Panics when there is none.
pub fn find_documented_command(page: &str, prefix: &str) -> String {
    let commands = find_code_blocks(page, "sh").concat();
    let command = commands.lines().find(|line| line.starts_with(prefix));
    command.unwrap_or_else(|| panic!("{page} has no command {prefix:?}")).to_owned()
}

/// Runs a command line in a shell, with PostgreSQL's programs on the path, and returns its output.
/// Panics when it fails.
#[track_caller]
pub fn run_in_shell(command_line: &str, folder: &Path, env_variables: &[(&str, &str)]) -> String {
    let mut command = Command::new("sh");
    command.args(["-c", command_line]).current_dir(folder).env("PATH", search_path_with_postgres());
    let output = command.envs(env_variables.iter().copied()).output().expect("cannot run sh");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command_line}: {errors}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn search_path_with_postgres() -> OsString {
    let entries = fs::read_dir(POSTGRES_VERSIONS_FOLDER).into_iter().flatten().flatten();
    let postgres_folders = entries.map(|version| version.path().join("bin"));
    let current_path = env::var_os("PATH").unwrap_or_default();
    let folders: Vec<PathBuf> = env::split_paths(&current_path).chain(postgres_folders).collect();
    env::join_paths(folders).expect("cannot build the PATH variable")
}
