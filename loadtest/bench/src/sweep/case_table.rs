//! The table of cases, which the files in `cases/` fill. A case is data, such as
//!
//! ```toml
//! { do = "CreateNote", with = { text = "${sentence}" } }
//! ```
//!
//! `${name}` is a *subject* of the table, or else one of the [placeholders](super::placeholders).
//! `${name/a/0}` is a part of it. A field in the method's HTTP path, here `conversation_id`, is
//! the subject of that name unless the case gives it. Each call of a case gets new subjects.

use crate::BenchResult;
use crate::schema::{all_methods, find_http_route, find_method, live_requests};
use crate::server::Database;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// Their cases run in this order.
const BUILT_IN_FILES: [&str; 8] = [
    include_str!("cases/subjects.toml"),
    include_str!("cases/knowledge.toml"),
    include_str!("cases/customers.toml"),
    include_str!("cases/conversations.toml"),
    include_str!("cases/team.toml"),
    include_str!("cases/live.toml"),
    include_str!("cases/integrations.toml"),
    include_str!("cases/commands.toml"),
];

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct CaseTable {
    /// The subjects that each site gets before its first case.
    pub(super) setup: Vec<String>,
    pub(super) subjects: BTreeMap<String, Subject>,
    pub(super) cases: Vec<Case>,
    not_measured: Vec<Omission>,
}

/// One call, request or command.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct Step {
    /// See [`Operation`].
    #[serde(rename = "do")]
    pub(super) operation: String,
    /// The subject that is the caller's token. By default, the administrator calls.
    #[serde(rename = "as")]
    pub(super) caller: Option<String>,
    /// The request, or the arguments of a command.
    #[serde(rename = "with", default)]
    pub(super) request: Value,
    /// Subjects that must exist, although the request does not name them.
    #[serde(default)]
    pub(super) needs: Vec<String>,
    /// The files that a command reads. A list becomes JSON Lines. The file `-` is its input.
    #[serde(default)]
    pub(super) files: BTreeMap<String, Value>,
    /// A part that the answer must have, such as `/hits/0`, or `/state=FINISHED` with its value.
    /// Without it, a case could time an empty list for years.
    pub(super) expect: Option<String>,
    /// Leaves an endless stream after so many messages.
    pub(super) max_messages: Option<usize>,
    /// Runs after the case, and may name `${answer}`. It keeps the site within its limits.
    #[serde(default, deserialize_with = "read_inner_step")]
    pub(super) undo: Option<Box<Step>>,
}

/// `Step` cannot reject unknown keys itself, because cases and subjects have theirs beside its own.
fn read_inner_step<'de, D: Deserializer<'de>, T: From<Step>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct InnerStep {
        #[serde(flatten)]
        step: Step,
    }

    Ok(Some(InnerStep::deserialize(deserializer)?.step.into()))
}

/// A thing that requests name. It is the answer of its step.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Subject {
    #[serde(flatten)]
    pub(super) step: Step,
    /// It is only this part of the answer.
    #[serde(default)]
    pub(super) take: String,
    /// All cases share it.
    #[serde(default)]
    pub(super) once: bool,
    /// The step is repeated until it succeeds, because it follows work in the background.
    #[serde(default)]
    pub(super) waits: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Case {
    #[serde(flatten)]
    pub(super) step: Step,
    /// Tells the cases of one operation apart.
    variant: Option<String>,
    /// A second step of the same measurement, because the first leaves work to it.
    #[serde(default, deserialize_with = "read_inner_step")]
    pub(super) then: Option<Step>,
    /// A placeholder that says how many calls make up one operation.
    pub(super) times: Option<String>,
    /// Without it, the cost must not grow at all.
    grows_with: Option<Growth>,
    pace: Option<Pace>,
    /// Several calls cannot be prepared at the same time.
    #[serde(default)]
    once: bool,
    /// The courier puts its work off, as it does for a live chat.
    #[serde(default)]
    pub(super) has_deferred_work: bool,
    /// It removes words from the search index. On SQLite the index's own rows then outweigh all others,
    /// and their number depends on when the index has last merged, so rows are not judged there.
    #[serde(default)]
    pub(super) removes_words: bool,
    pub(super) only_on: Option<Database>,
    /// A page or a limit bounds the cost, so `grows_with` ends when the usual site has so many
    /// conversations.
    steady_from: Option<usize>,
    /// The long conversation of the quick form does not fill a page.
    #[serde(default)]
    pub(super) is_timed_only: bool,
    /// The cause of a missed aim that nobody has fixed yet. It is reported, but fails no run.
    pub(super) known_gap: Option<String>,
}

/// The large site has ten times as much of each.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Growth {
    /// All of its data.
    Site,
    /// The conversations of a period, or the newest ones up to a limit.
    Period,
    OpenConversations,
    /// The conversations of one customer.
    Customer,
    /// The messages of one conversation.
    Conversation,
    Articles,
    /// It grows only on request. Many calls read every account, and declaring that for each would
    /// also let them grow with the history.
    Team,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Pace {
    /// Somebody waits for it after a click.
    Interactive,
    Report,
    /// It may take as long as its size requires.
    Job,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Omission {
    operations: Vec<String>,
    reason: String,
}

/// The meaning of a step's `do`.
#[derive(Debug, Clone, Copy)]
pub(super) enum Operation<'a> {
    /// `GetCustomer`.
    Method(&'a str),
    /// `live get_history`, a request of a live connection.
    Live(&'a str),
    /// `push offer`, which waits for such a frame.
    Push(&'a str),
    /// `GET /help/`, a route that is no method.
    Route { verb: &'a str, path: &'a str },
    /// `frontdesk ctl export`.
    Command(&'a str),
    /// `frontdesk dev` and `frontdesk node`, which start the site's own server again.
    ServerStart,
}

impl<'a> Operation<'a> {
    pub(super) fn parse(text: &'a str) -> Self {
        match text.split_once(' ') {
            None => Self::Method(text),
            Some(("live", request)) => Self::Live(request),
            Some(("push", frame)) => Self::Push(frame),
            Some(("frontdesk", "dev" | "node")) => Self::ServerStart,
            Some(("frontdesk", words)) => Self::Command(words),
            Some((verb, path)) => Self::Route { verb, path },
        }
    }
}

impl Case {
    pub(super) fn name(&self) -> String {
        match &self.variant {
            Some(variant) => format!("{}: {variant}", self.step.operation),
            None => self.step.operation.clone(),
        }
    }

    pub(super) fn pace(&self) -> Pace {
        self.pace.unwrap_or(match Operation::parse(&self.step.operation) {
            Operation::Command(_) | Operation::ServerStart => Pace::Job,
            _ => Pace::Interactive,
        })
    }

    pub(super) fn find_growth(
        &self,
        usual_conversations: usize,
        grows_team: bool,
    ) -> Option<Growth> {
        let has_same_team = matches!(self.grows_with, Some(Growth::Team)) && !grows_team;
        if has_same_team || self.steady_from.is_some_and(|size| usual_conversations >= size) {
            return None;
        }
        self.grows_with
    }

    pub(super) fn only_reads(&self) -> bool {
        let route = find_method(&self.step.operation).ok().as_ref().and_then(find_http_route);
        route.is_some_and(|route| route.verb == reqwest::Method::GET)
    }

    pub(super) fn runs_once(&self) -> bool {
        self.once || self.pace() == Pace::Job
    }
}

impl CaseTable {
    pub(super) fn built_in() -> BenchResult<Self> {
        let mut table = Self::default();
        for text in BUILT_IN_FILES {
            table.add_file(text)?;
        }
        Ok(table)
    }

    /// Their cases may name the built-in subjects.
    pub(super) fn read_files(paths: &[PathBuf]) -> BenchResult<Self> {
        let mut table = Self { cases: Vec::new(), not_measured: Vec::new(), ..Self::built_in()? };
        for path in paths {
            let text = std::fs::read_to_string(path);
            let text = text.map_err(|error| format!("cannot read {}: {error}", path.display()))?;
            table.add_file(&text).map_err(|error| format!("in {}: {error}", path.display()))?;
        }
        Ok(table)
    }

    fn add_file(&mut self, text: &str) -> BenchResult {
        let part: Self = toml::from_str(text)?;
        self.setup.extend(part.setup);
        self.not_measured.extend(part.not_measured);
        for (name, subject) in part.subjects {
            if self.subjects.insert(name.clone(), subject).is_some() {
                return Err(format!("two subjects have the name {name}").into());
            }
        }

        for case in part.cases {
            if let Operation::Method(name) = Operation::parse(&case.step.operation) {
                find_method(name)?;
            }
            if self.cases.iter().any(|other| other.name() == case.name()) {
                return Err(format!("a second case of {} needs a `variant`", case.name()).into());
            }
            self.cases.push(case);
        }
        Ok(())
    }

    pub(super) fn count_unmeasured(&self) -> usize {
        self.not_measured.iter().map(|omission| omission.operations.len()).sum()
    }

    /// Fails unless each method, live request and command has either a case or a reason. An older
    /// build may lack a command, so only its case fails then.
    pub(super) fn check_coverage(&self, commands: &[String]) -> BenchResult {
        let mut operations = BTreeSet::from_iter(commands.iter().cloned());
        operations.extend(all_methods().iter().map(|method| method.name().to_owned()));
        operations.extend(live_requests().iter().map(|field| format!("live {}", field.name())));

        let measured = BTreeSet::from_iter(self.cases.iter().map(|case| &case.step.operation));
        let mut problems = Vec::new();
        let mut excused = BTreeSet::new();
        for Omission { operations: names, reason } in &self.not_measured {
            for name in names {
                if measured.contains(name) || !operations.contains(name) || reason.is_empty() {
                    problems.push(format!("{name} has a case, does not exist or lacks its reason"));
                }
                excused.insert(name);
            }
        }
        for name in &operations {
            if !measured.contains(name) && !excused.contains(name) {
                problems.push(format!("{name} needs a case, or a reason under `not_measured`"));
            }
        }

        if problems.is_empty() {
            return Ok(());
        }
        Err(format!("correct loadtest/bench/src/sweep/cases:\n{}", problems.join("\n")).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operation_without_case_or_reason_fails_the_sweep() {
        let text = r#"
            cases = [{ do = "GetCustomer" }, { do = "live send" }]
            not_measured = [{ operations = ["SignIn", "GetCustomer", "Gone"], reason = "Because." }]
        "#;
        let mut table = CaseTable::default();
        table.add_file(text).unwrap();

        let problems = table.check_coverage(&["frontdesk new".to_owned()]).unwrap_err().to_string();

        let has_problem = |start: &str| problems.lines().any(|line| line.starts_with(start));
        for name in ["ListCustomers needs", "live rate needs", "frontdesk new needs"] {
            assert!(has_problem(name), "{name}");
        }
        assert!(has_problem("GetCustomer has a case") && has_problem("Gone has a case"));
        assert!(!has_problem("SignIn ") && !has_problem("live send "));
    }

    #[test]
    fn mistake_in_a_case_is_named() {
        for (cases, problem) in [
            (r#"{ do = "GetCustomer", grows = "site" }"#, "`grows`"),
            (r#"{ do = "GetCustomer", undo = { do = "GetSite", exepct = "/a" } }"#, "`exepct`"),
            (r#"{ do = "GetCustomer", then = { do = "GetSite", whith = {} } }"#, "`whith`"),
            (r#"{ do = "GetCustomers" }"#, "no method GetCustomers"),
            (r#"{ do = "GetCustomer" }, { do = "GetCustomer" }"#, "needs a `variant`"),
        ] {
            let error = CaseTable::default().add_file(&format!("cases = [{cases}]")).unwrap_err();
            assert!(error.to_string().contains(problem), "{error}");
        }
    }

    #[test]
    fn own_case_may_name_a_built_in_subject() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, r#"cases = [{ do = "CreateNote" }]"#).unwrap();

        let table = CaseTable::read_files(&[file.path().to_owned()]).unwrap();

        assert_eq!(table.cases.len(), 1);
        assert!(table.subjects.contains_key("conversation_id"));
    }
}
