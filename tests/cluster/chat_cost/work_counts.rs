//! Reads from the metrics of all processes how much work a cluster has done on demand, and from the
//! database how many rows it has written.

use crate::cluster::run_sql;
use frontdesk_tests::cluster::TestCluster;
use futures::future::join_all;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum WorkUnit {
    Statements,
    Commits,
    /// Inserted, updated or deleted.
    WrittenRows,
    /// Only those that cross the network. With a process for each role, a cache answers the others.
    Calls,
    Publishes,
}

impl WorkUnit {
    pub(super) const ALL: [Self; 5] =
        [Self::Statements, Self::Commits, Self::WrittenRows, Self::Calls, Self::Publishes];
}

/// Gives each table a trigger that counts in a sequence. The tables that it leaves out change with the
/// time, and not with the chats.
pub(super) fn count_written_rows_from_now_on(cluster: &TestCluster) {
    let function = "CREATE SCHEMA written;
        CREATE FUNCTION written.count_row() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN PERFORM nextval('written.' || TG_TABLE_NAME); RETURN NULL; END $$";
    // Each table has a commit of its own, so that its lock cannot deadlock with the cluster.
    let triggers = "DO $$ DECLARE name text; BEGIN
            FOR name IN SELECT relname FROM pg_class
                WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
                    AND relname NOT IN ('stream_positions', 'health_entries', 'encryption_key_holders')
            LOOP
                EXECUTE format('CREATE SEQUENCE written.%1$I; CREATE TRIGGER count_row
                    AFTER INSERT OR UPDATE OR DELETE ON public.%1$I
                    FOR EACH ROW EXECUTE FUNCTION written.count_row()', name);
                COMMIT;
            END LOOP;
        END $$";
    run_sql(cluster, function);
    run_sql(cluster, triggers);
}

/// By unit, and by the role and the kind of the work.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct WorkCounts(BTreeMap<(WorkUnit, String), u64>);

impl WorkCounts {
    pub(super) async fn read(cluster: &TestCluster) -> Self {
        let processes = cluster.processes().into_iter().filter(|process| process.health.is_some());
        let pages = processes.map(|process| async move {
            let page = cluster.operator_http_client(&process.name).get("/metrics").await;
            (process.kind, page.expect_ok().body_text())
        });

        let mut counts = Self::default();
        for (role, page) in join_all(pages).await {
            for (unit, kind, count) in page.lines().filter_map(parse_series) {
                *counts.0.entry((unit, format!("{role:<10} {kind}"))).or_default() += count;
            }
        }

        let select = "SELECT sequencename, last_value FROM pg_sequences
            WHERE schemaname = 'written' AND last_value > 0";
        for (table, rows) in run_sql(cluster, select).lines().filter_map(|row| row.split_once('|'))
        {
            counts.0.insert((WorkUnit::WrittenRows, table.to_owned()), rows.parse().unwrap());
        }
        counts
    }

    pub(super) fn since(&self, earlier: &Self) -> Self {
        let growth = self
            .0
            .iter()
            .map(|(key, count)| (key.clone(), count - earlier.0.get(key).unwrap_or(&0)));
        Self(growth.filter(|(_, count)| *count > 0).collect())
    }

    pub(super) fn total(&self, unit: WorkUnit) -> u64 {
        self.0.iter().filter(|((of, _), _)| *of == unit).map(|(_, count)| count).sum()
    }
}

/// Each unit with its total, and then its kinds, the most frequent first.
impl fmt::Display for WorkCounts {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rows = Vec::from_iter(&self.0);
        rows.sort_by_key(|((unit, _), count)| (*unit, Reverse(**count)));

        let mut previous_unit = None;
        for ((unit, kind), count) in rows {
            if previous_unit.replace(unit) != Some(unit) {
                writeln!(out, "{unit:?}: {}", self.total(*unit))?;
            }
            writeln!(out, "{count:>6}  {kind}")?;
        }
        Ok(())
    }
}

/// `None` unless the line counts work on demand.
fn parse_series(line: &str) -> Option<(WorkUnit, &str, u64)> {
    let (series, count) = line.rsplit_once("} ")?;
    let (name, labels) = series.split_once('{')?;
    let label = |wanted: &str| {
        let mut pairs = labels.split(',').filter_map(|pair| pair.split_once('='));
        pairs.find(|(name, _)| *name == wanted).map(|(_, value)| value.trim_matches('"'))
    };

    let (unit, kind) = match name {
        _ if label("cause") == Some("periodic") => return None,
        "frontdesk_sql_statements_total" => (WorkUnit::Statements, label("statement")?),
        "frontdesk_sql_commits_total" => (WorkUnit::Commits, ""),
        "frontdesk_role_calls_total" if label("network")? == "yes" => {
            (WorkUnit::Calls, label("call")?)
        }
        "frontdesk_bus_publishes_total" if label("mode")? == "redis" => (WorkUnit::Publishes, ""),
        _ => return None,
    };
    Some((unit, kind, count.parse().expect("a count is a whole number")))
}
