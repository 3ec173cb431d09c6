//! The content of the rows that one round sends. It is loaded and encoded once for all connections.
//! It must never outlive its round, or a snapshot could show erased or forbidden content.

use super::deliveries::DeliveredEntries;
use crate::deps::GatewayDeps;
use crate::live::frames::codec::WireFormat;
use bytes::Bytes;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_desk_rpc::desk_api::ListEntry;
use frontdesk_desk_rpc::written_rows::is_recent_summary;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use prost::Message as _;
use prost::encoding::bytes::encode as encode_field;
use std::collections::{BTreeMap, BTreeSet};

const ROWS_PER_CALL: usize = 100;
/// The numbers of `ServerBatch.frames` and `ServerFrame.list`.
const FRAMES_FIELD: u32 = 1;
const LIST_FIELD: u32 = 151;

/// Lacks erased conversations.
pub(super) type LoadedRows = BTreeMap<ConversationId, LoadedRow>;

pub(super) struct LoadedRow {
    pub(super) entry: ListEntry,
    pub(super) content_hash: u64,
    /// By format and sort value.
    encoded: BTreeMap<(u8, i64), Bytes>,
}

/// Asks the desk only for the rows whose content a courier has not delivered just now.
pub(super) async fn load_rows(
    deps: &GatewayDeps,
    site: &SiteId,
    ids: BTreeSet<ConversationId>,
    mut delivered: DeliveredEntries,
) -> Result<LoadedRows, ApiError> {
    let now = deps.clock.now();
    let mut rows = LoadedRows::new();
    let mut missing = Vec::new();
    for id in ids {
        match delivered.remove(&id) {
            Some(written) if is_recent_summary(written.last_event_at, now) => {
                rows.insert(id, LoadedRow::new(written.entry));
            }
            _ => missing.push(id),
        }
    }

    for chunk in missing.chunks(ROWS_PER_CALL) {
        for entry in deps.desk_api.load_list_entries(site, chunk.to_vec()).await? {
            rows.insert(entry.id, LoadedRow::new(entry));
        }
    }
    Ok(rows)
}

impl LoadedRow {
    pub(super) fn new(entry: ListEntry) -> Self {
        let content_hash = hash_bytes(&entry.state.encode_to_vec());
        Self { entry, content_hash, encoded: BTreeMap::new() }
    }

    pub(super) fn get_or_encode_row(&mut self, format: WireFormat, sort_value: i64) -> Bytes {
        let encoded = self.encoded.entry((format as u8, sort_value)).or_insert_with(|| {
            let conversation = Some(self.entry.state.clone());
            encode_row(format, v1::PushedRow { conversation, sort_value: sort_value as f64 })
        });
        encoded.clone()
    }
}

fn encode_row(format: WireFormat, row: v1::PushedRow) -> Bytes {
    Bytes::from(match format {
        // Protobuf merges messages that follow each other.
        WireFormat::Protobuf => {
            v1::ListPush { rows: vec![row], ..Default::default() }.encode_to_vec()
        }
        WireFormat::Json => encode_json(&row),
    })
}

/// The generated types always have a JSON form.
fn encode_json(message: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(message).unwrap_or_else(|_| b"{}".to_vec())
}

/// Appends the frame of `push`, with `rows` as its rows.
pub(super) fn append_list_frame(
    format: WireFormat,
    push: &v1::ListPush,
    rows: &[Bytes],
    out: &mut Vec<u8>,
) {
    match format {
        WireFormat::Protobuf => {
            let mut list = push.encode_to_vec();
            rows.iter().for_each(|row| list.extend_from_slice(row));
            let mut frame: Vec<u8> = Vec::new();
            encode_field(LIST_FIELD, &list, &mut frame);
            encode_field(FRAMES_FIELD, &frame, out);
        }
        WireFormat::Json => {
            out.extend_from_slice(b"{\"list\":{\"rows\":[");
            for (n, row) in rows.iter().enumerate() {
                out.extend((n > 0).then_some(b','));
                out.extend_from_slice(row);
            }
            out.push(b']');

            let other_fields = encode_json(push);
            out.extend((other_fields != b"{}").then_some(b','));
            out.extend_from_slice(&other_fields[1..]);
            out.push(b'}');
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::frames::codec::build_push_frame;
    use frontdesk_proto::v1::server_frame::Frame;

    #[test]
    fn frame_of_shared_rows_decodes_as_the_whole_push() {
        let row = v1::PushedRow { conversation: Some(Default::default()), sort_value: -7.0 };
        for (list_id, count) in [(0, 0), (0, 1), (3, 0), (3, 2)] {
            let push = v1::ListPush { list_id, ..Default::default() };

            let [protobuf, json] = [WireFormat::Protobuf, WireFormat::Json].map(|format| {
                let rows = vec![encode_row(format, row.clone()); count];
                let mut out = Vec::new();
                append_list_frame(format, &push, &rows, &mut out);
                out
            });

            let rows = vec![row.clone(); count];
            let whole = build_push_frame(Frame::List(v1::ListPush { rows, ..push }));
            assert_eq!(serde_json::from_slice::<v1::ServerFrame>(&json).unwrap(), whole);
            assert_eq!(v1::ServerBatch::decode(&protobuf[..]).unwrap().frames, [whole]);
        }
    }
}
