//! Makes the SQL of each database from one text. The text is PostgreSQL's, as far as SQLite
//! understands it after these changes:
//!
//! | text | on SQLite |
//! |---|---|
//! | `$1` | `?1` |
//! | casts, such as `$1::uuid` | are removed |
//! | `least`, `greatest` | `min`, `max`; pass no NULL, which only PostgreSQL would ignore |
//! | `unnest($1::uuid[])` in a select list, `= ANY($1)` | one element; see `as_list` |
//! | `= ANY(ARRAY(SELECT …))` | `IN (SELECT …)` |
//! | `/*sqlite … */` | is used; PostgreSQL leaves it out |
//! | `/*postgres … */` | is left out; PostgreSQL uses it |

use crate::sql_words::split_sql_words;
use crate::statement_kind::StatementKind;

const SQLITE_REPLACEMENTS: [(&str, &str); 5] = [
    ("= ANY(ARRAY(", "IN (SELECT * FROM ("),
    ("= ANY(", "= ("),
    ("unnest(", "("),
    ("least(", "min("),
    ("greatest(", "max("),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Sqlite,
    Postgres,
}

impl Dialect {
    pub(crate) fn translate_statement(self, text: &str) -> String {
        match self {
            Self::Postgres => select_marked_parts(text, "postgres"),
            Self::Sqlite => {
                let mut sql = remove_casts(&select_marked_parts(text, "sqlite"));
                for (from, to) in SQLITE_REPLACEMENTS {
                    sql = sql.replace(from, to);
                }
                (1..=9).fold(sql, |sql, n| sql.replace(&format!("${n}"), &format!("?{n}")))
            }
        }
    }

    /// Removes comments and layout. Columns of `text` are sorted by their bytes, whatever the
    /// collation of a PostgreSQL database is. SQLite stores `uuid` and `bytea` as blobs.
    pub(crate) fn translate_schema(self, text: &str) -> String {
        let sql = self.translate_statement(text);
        let words = split_sql_words(&sql).map(|word| match (self, word) {
            (Self::Postgres, "text") => "text COLLATE \"C\"",
            (Self::Postgres, "text,") => "text COLLATE \"C\",",
            (Self::Postgres, "text;") => "text COLLATE \"C\";",
            _ => word,
        });
        words.collect::<Vec<_>>().join(" ")
    }
}

/// A statement in both dialects. `sql!` makes it once.
#[derive(Debug)]
pub struct SqlText {
    pub sqlite: String,
    pub postgres: String,
    pub kind: StatementKind,
}

impl SqlText {
    pub fn translate(text: std::fmt::Arguments<'_>) -> Self {
        let [sqlite, postgres] =
            [Dialect::Sqlite, Dialect::Postgres].map(|d| d.translate_statement(&text.to_string()));
        Self { kind: StatementKind::of_text(&postgres), sqlite, postgres }
    }
}

/// Keeps the content of the comments that begin with `marker`, and removes the other comments.
fn select_marked_parts(text: &str, marker: &str) -> String {
    let mut sql = String::new();
    let mut rest = text;
    while let Some((before, marked)) = rest.split_once("/*")
        && let Some((comment, after)) = marked.split_once("*/")
    {
        sql.extend([before, comment.strip_prefix(marker).unwrap_or_default()]);
        rest = after;
    }
    sql + rest
}

fn remove_casts(text: &str) -> String {
    let mut parts = text.split("::");
    let first = parts.next();
    let is_of_type = |c: char| c.is_ascii_lowercase() || c == '[' || c == ']';
    first.into_iter().chain(parts.map(|part| part.trim_start_matches(is_of_type))).collect()
}
