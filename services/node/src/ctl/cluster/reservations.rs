//! Lists the reservations that use agents' capacity.

use super::CtlError;
use super::connection::VoterGroupConnection;
use crate::cli::OutputFormat;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use crate::shared::clock::now;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentView, ReservationState};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::protobuf_time;
use frontdesk_rpc::api::voter::Voter as _;
use serde::Serialize;
use std::sync::Arc;

/// JSON output for one reservation.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ReservationRow<'a> {
    site: &'a SiteId,
    agent: AgentId,
    agent_name: &'a str,
    conversation: ConversationId,
    /// Number of the agent's slots that the reservation takes.
    slots: u32,
    /// `offer`, `chat` or `wrap-up`.
    #[serde(rename = "type")]
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<protobuf_time::ProtoTimestamp>,
    #[serde(skip)]
    ends_at: Option<Timestamp>,
}

/// Lists all reservations, or those of one agent.
pub(super) async fn print_reservations(
    connection: &VoterGroupConnection,
    output: OutputFormat,
    agent_filter: Option<&str>,
) -> Result<(), CtlError> {
    let agents = connection.cluster.any_voter_client().list_agent_views(None).await?;
    let matches_filter = |agent: &&Arc<AgentView>| {
        agent_filter.is_none_or(|name_or_id| {
            agent.id.to_string() == name_or_id || *agent.profile.name == *name_or_id
        })
    };
    let rows: Vec<ReservationRow<'_>> =
        agents.iter().filter(matches_filter).flat_map(reservation_rows).collect();
    print_answer(output, &rows, |rows| {
        let heading = ["SITE", "AGENT", "CONVERSATION", "SLOTS", "TYPE", "ENDS IN"];
        table::print_table(&heading, rows.iter().map(reservation_row_cells).collect());
    })
}

fn reservation_rows(agent: &Arc<AgentView>) -> impl Iterator<Item = ReservationRow<'_>> {
    agent.reservations.iter().map(|reservation| {
        let (kind, ends_at) = match reservation.state {
            ReservationState::Reserved(until) => ("offer", Some(until)),
            ReservationState::Active => ("chat", None),
            ReservationState::WrapUp(until) => ("wrap-up", Some(until)),
        };
        ReservationRow {
            site: &agent.site,
            agent: agent.id,
            agent_name: &agent.profile.name,
            conversation: reservation.conversation,
            slots: reservation.weight,
            kind,
            until: ends_at.map(timestamp_to_proto),
            ends_at,
        }
    })
}

fn reservation_row_cells(row: &ReservationRow<'_>) -> Vec<String> {
    vec![
        row.site.to_string(),
        row.agent_name.to_owned(),
        row.conversation.to_string(),
        row.slots.to_string(),
        row.kind.to_owned(),
        row.ends_at.map_or_else(|| "-".to_owned(), format_time_until),
    ]
}

/// Formats the time until `time` for people.
fn format_time_until(time: Timestamp) -> String {
    format!("{:.0}s", time.since(now()).to_duration().as_secs_f64())
}
