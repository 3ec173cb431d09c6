//! `frontdesk ctl top`: prints the busiest sites, networks, conversations and people of the last
//! minute, summed over all gateways.

use crate::cli::{OutputFormat, TopArgs};
use crate::ctl::error::CtlError;
use crate::ctl::health_requests::fetch_rows_of_role;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use frontdesk_presence_core::NodeRole;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::path::PathBuf;

const PRINTED_SCOPES: [&str; 4] = ["site", "network", "conversation", "person"];

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct TopRow {
    scope: String,
    id: String,
    requests: u64,
    rejected: u64,
}

pub(crate) async fn print_busiest_requesters(
    args: TopArgs,
    config: Option<PathBuf>,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let path = "/debug/top".to_owned();
    let rows = fetch_rows_of_role(NodeRole::Gateway, path, &args.health_listener, config).await?;
    let rows = sum_and_rank_rows(serde_json::from_value(rows.into())?, args.limit.into());
    let cells = |row: &TopRow| {
        vec![row.scope.clone(), row.id.clone(), row.requests.to_string(), row.rejected.to_string()]
    };
    let heading = ["SCOPE", "ID", "REQUESTS", "REJECTED"];
    print_answer(output, &rows, |_| table::print_table(&heading, rows.iter().map(cells).collect()))
}

/// Adds up the rows of all gateways, and keeps the busiest `limit` of each scope.
fn sum_and_rank_rows(mut rows: Vec<TopRow>, limit: usize) -> Vec<TopRow> {
    rows.sort_by(|first, second| (&first.scope, &first.id).cmp(&(&second.scope, &second.id)));
    rows.dedup_by(|row, sum| {
        let is_same = (&row.scope, &row.id) == (&sum.scope, &sum.id);
        if is_same {
            sum.requests += row.requests;
            sum.rejected += row.rejected;
        }
        is_same
    });
    rows.sort_by_key(|row| Reverse(row.requests + row.rejected));

    let mut ranked = Vec::new();
    for scope in PRINTED_SCOPES {
        ranked.extend(rows.extract_if(.., |row| row.scope == scope).take(limit));
    }
    ranked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_of_all_gateways_are_added_before_they_are_ranked() {
        let row = |scope: &str, id: &str, requests, rejected| TopRow {
            scope: scope.into(),
            id: id.into(),
            requests,
            rejected,
        };
        let rows = vec![
            row("person", "ada", 4, 0),
            row("person", "bob", 5, 0),
            row("site", "shop", 1, 0),
            row("person", "ada", 1, 2),
        ];
        assert_eq!(
            sum_and_rank_rows(rows, 1),
            [row("site", "shop", 1, 0), row("person", "ada", 5, 2)]
        );
    }
}
