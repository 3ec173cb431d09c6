//! Converts the pages and positions of the commit log to the messages of `commit_log.proto`.

use crate::WireOwner;
use frontdesk_conversation::commit_log::{
    CommitKind, LogCoverage, LogEntry, LogMark, LogPage, LogPosition,
};
use frontdesk_proto::wire::ConvertError;
use frontdesk_proto::{internal, wire_required};
use frontdesk_rpc::wire::{Wire, wire_enum, wire_struct};

wire_struct!(LogEntry { site, conversation, after, head, kind });
wire_struct!(LogPage { entries, end, coverage, database_run });
wire_enum!(CommitKind { PlainMessages, LiveChange, Change });
wire_enum!(LogCoverage { ReachesEnd, HasMore, Outside });
wire_required!(LogPosition, internal::LogPosition);

impl Wire<internal::LogPosition, WireOwner> for LogPosition {
    fn to_wire(&self) -> internal::LogPosition {
        let tracks = self.0.iter().map(|(&track, &LogMark { number, token })| {
            internal::TrackMark { track: track.into(), number, token }
        });
        internal::LogPosition { tracks: tracks.collect() }
    }

    fn from_wire(message: internal::LogPosition) -> Result<Self, ConvertError> {
        let mut position = Self::default();
        for internal::TrackMark { track, number, token } in message.tracks {
            let track = u16::try_from(track).map_err(|_| ConvertError::InvalidField("track"))?;
            position.0.insert(track, LogMark { number, token });
        }
        Ok(position)
    }
}
