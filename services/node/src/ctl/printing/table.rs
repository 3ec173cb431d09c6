//! Prints tables for people, with columns as wide as their content.

use super::terminal;
use comfy_table::{Table, presets};
use frontdesk_proto::v1::{AgentState, QueueState};

pub(crate) fn print_table(heading: &[&str], rows: Vec<Vec<String>>) {
    println!("{}", format_table(Table::new().set_header(heading).add_rows(rows)));
}

/// Two spaces separate the columns. There are no borders, so that scripts can split the lines.
pub(crate) fn format_table(table: &mut Table) -> String {
    table.load_style(presets::NOTHING);
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    table.trim_fmt()
}

fn format_seconds(d: Option<frontdesk_proto::protobuf_time::ProtoDuration>) -> String {
    d.map_or_else(|| "-".into(), |d| format!("{}s", d.seconds))
}

pub(crate) fn print_agents(agent_states: &[AgentState]) {
    let rows = agent_states.iter().map(|a| {
        let participant = a.agent.as_ref();
        vec![
            participant.map(terminal::participant_name).unwrap_or_default(),
            if a.disabled {
                "disabled".into()
            } else {
                terminal::enum_value_label(a.status().as_str_name())
            },
            format!("{}/{}", a.used_slots, a.capacity),
            a.connection_count.to_string(),
            participant.map(|p| p.id.clone()).unwrap_or_default(),
            a.status_reason.clone(),
        ]
    });
    print_table(&["NAME", "STATUS", "SLOTS", "CONNECTIONS", "ID", "STATUS REASON"], rows.collect());
}

pub(crate) fn print_queues(queue_states: &[QueueState]) {
    let rows = queue_states.iter().map(|q| {
        vec![
            q.queue.clone(),
            q.waiting.to_string(),
            q.offered.to_string(),
            q.agents_online.to_string(),
            format_seconds(q.estimated_wait),
        ]
    });
    print_table(
        &["QUEUE", "WAITING", "OFFERED", "AGENTS ONLINE", "ESTIMATED WAIT"],
        rows.collect(),
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_text_on_a_terminal() {
        let mut table = Table::new();
        table.set_header(["NAME", "ID"]);
        assert_eq!(format_table(&mut table), "NAME  ID");

        table.add_rows([["王小明", "1"], ["Al", ""]]);
        assert_eq!(format_table(&mut table), "NAME    ID\n王小明  1\nAl");
    }
}
