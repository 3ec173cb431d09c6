//! A statement with its parameters, and the rejections that it may end with.

use super::error::{DeskStoreError, StoreResult};
use super::{Row, SqlText, Value};
use frontdesk_core::ids::SiteId;
use frontdesk_runtime::TurnLimits;
use frontdesk_runtime::changes::ChangeTopic;

/// One slow report holds up neither the lists of its site, nor another site.
pub(crate) const LONG_READ_TURNS: TurnLimits =
    TurnLimits { slots: 3, slots_per_site: 2, waiting_callers: MAX_WAITING_STATEMENTS };
/// At 1 ms each, more would not be answered before their deadline.
pub(crate) const MAX_WAITING_STATEMENTS: usize = 4_096;

/// Makes a `Statement` from its text and the values of `$1`, `$2` and so on. `dialect.rs` describes
/// the SQL. `{NAME}` inserts a constant; a variable cannot become part of the text.
#[macro_export]
macro_rules! sql {
    ($text:literal $(, $parameter:expr)* $(,)?) => {{
        static TEXT: ::std::sync::LazyLock<$crate::desk::SqlText> =
            ::std::sync::LazyLock::new(|| $crate::desk::SqlText::translate(format_args!($text)));
        $crate::desk::Statement::new(&TEXT, vec![$($crate::desk::ToValue::to_value(&$parameter)),*])
    }};
}

/// Each connection prepares a statement once.
#[derive(Clone)]
#[must_use]
pub struct Statement {
    pub(crate) text: &'static SqlText,
    pub(crate) parameters: Vec<Value>,
    /// The object of `Taken`, if a unique key is violated.
    pub(crate) taken_object: &'static str,
    missing_object: Option<&'static str>,
    pub(crate) is_long_read: bool,
    pub(crate) is_answer: bool,
    pub(super) changed_topic: Option<(SiteId, ChangeTopic)>,
}

#[derive(Default)]
pub(crate) struct StatementOutcome {
    pub(crate) rows: Vec<Row>,
    /// The rows that were changed, or that a query has found.
    pub(crate) row_count: u64,
}

impl Statement {
    pub fn new(text: &'static SqlText, parameters: Vec<Value>) -> Self {
        Self {
            text,
            parameters,
            taken_object: "key",
            missing_object: None,
            is_long_read: false,
            is_answer: false,
            changed_topic: None,
        }
    }

    /// Fails with `Taken(object)` if it violates a unique key.
    pub fn or_taken(self, object: &'static str) -> Self {
        Self { taken_object: object, ..self }
    }

    /// Fails with `Missing(object)` if it finds or changes no row. This also undoes its transaction.
    pub fn or_missing(self, object: &'static str) -> Self {
        Self { missing_object: Some(object), ..self }
    }

    /// Makes its transaction log and announce a change. The call then waits until all processes
    /// have it, at most for `MAX_SPREAD_WAIT`.
    pub fn changing(self, site: &SiteId, topic: ChangeTopic) -> Self {
        Self { changed_topic: Some((site.clone(), topic)), ..self }
    }

    /// Runs a query that may read many rows on a separate connection, so it delays no other call.
    pub fn long_read(self) -> Self {
        Self { is_long_read: true, ..self }
    }

    /// Makes its transaction return the rows of this statement, instead of those of the first.
    pub(super) fn answering(self) -> Self {
        Self { is_answer: true, ..self }
    }

    pub(crate) fn check_outcome(&self, outcome: StatementOutcome) -> StoreResult<StatementOutcome> {
        match self.missing_object {
            Some(object) if outcome.row_count == 0 => Err(DeskStoreError::Missing(object)),
            _ => Ok(outcome),
        }
    }
}

pub(crate) fn site_of_statements(statements: &[Statement]) -> Option<&SiteId> {
    statements.iter().flat_map(|statement| &statement.parameters).find_map(|value| match value {
        Value::Site(site) => Some(site),
        _ => None,
    })
}
