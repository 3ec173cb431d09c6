//! The made-up kind of event for the upgrade test. It is stored in a field that the schema does
//! not have, so other builds cannot read it. In memory it is an activity, which needs no rules.

use super::field_encoding::write_bytes_field;
use bytes::BytesMut;
use frontdesk_conversation::Activity;
use frontdesk_core::ids::Seq;
use frontdesk_proto::v1;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::wire::Wire as _;

const KIND: &str = "next_format";
const BODY_TAG: u32 = 2_000;

/// The content of the made-up event at `seq`.
pub fn made_up_activity(seq: Seq) -> Activity {
    let id = format!("next:{}", seq.get()).parse().expect("it has at most 15 bytes");
    Activity::for_staff(id, KIND, &[], "An event of the next format")
}

/// Writes the body if it is the made-up one. Returns the fields that remain to be written.
pub(crate) fn write_made_up_body(mut event: v1::Event, out: &mut BytesMut) -> v1::Event {
    if matches!(&event.body, Some(Body::Activity(activity)) if &*activity.kind == KIND) {
        write_bytes_field(out, BODY_TAG, KIND.as_bytes());
        event.body = None;
    }
    event
}

/// The generated decoder skips the made-up body.
pub(crate) fn restore_made_up_body(mut event: v1::Event) -> v1::Event {
    let seq = Seq::new(event.seq);
    event.body.get_or_insert_with(|| Body::Activity(made_up_activity(seq).to_wire()));
    event
}
