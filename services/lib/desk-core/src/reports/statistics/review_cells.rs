//! Adds quality reviews to reports. A review takes the key of the cell that counts its agent's
//! replies, so it has the same tags.

use super::cells::{CellValues, read_chunk, values_in_key};
use super::{CountStatistic, Dimension, StatisticsRow};
use frontdesk_core::ids::AgentId;
use uuid::Uuid;

/// The people who have replied in a share, each with the key of that cell. `None` if it is damaged.
pub fn list_replying_agents(mut share: &[u8]) -> Option<Vec<(AgentId, &[u8])>> {
    let mut agents = Vec::new();
    while !share.is_empty() {
        let key = read_chunk(&mut share)?;
        let row = StatisticsRow::decode_row(read_chunk(&mut share)?, read_chunk(&mut share)?)?;
        if row.count_of(CountStatistic::Replies) > 0 {
            let id = Uuid::from_slice(values_in_key(key, Dimension::Agent).next()?).ok()?;
            agents.push((AgentId::from_uuid(id), key));
        }
    }
    Some(agents)
}

/// Writes nothing while the share lacks the agent's reply.
pub fn write_review_cell(share: &[u8], id: AgentId, score: u32, out: &mut Vec<u8>) -> Option<()> {
    if let Some((_, key)) = list_replying_agents(share)?.into_iter().find(|one| one.0 == id) {
        let mut values = CellValues::default();
        values.add_count(CountStatistic::Reviews, true);
        values.add_count(CountStatistic::ReviewScoreSum, score);
        values.write_cell(key, out);
    }
    Some(())
}
