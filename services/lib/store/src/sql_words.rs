//! Splits the text of a statement or a schema into words.

/// Leaves out layout and comments that begin with `--`.
pub(crate) fn split_sql_words(sql: &str) -> impl Iterator<Item = &str> {
    let lines = sql.lines().map(|line| line.split_once("--").map_or(line, |(code, _)| code));
    lines.flat_map(str::split_whitespace)
}
