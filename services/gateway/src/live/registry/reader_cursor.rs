//! Checks that a resuming reader has received the event that the journal now holds at its cursor.
//! After a failover of the database, other events may have taken the numbers of lost ones.

use crate::deps::GatewayDeps;
use crate::live::frames::codec::history_event_to_push;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Principal;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// The last event that a reader has received.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ReaderCursor {
    pub(crate) seq: Seq,
    /// `None`: the reader does not know it.
    event_at: Option<ProtoTimestamp>,
}

impl From<Seq> for ReaderCursor {
    fn from(seq: Seq) -> Self {
        Self { seq, event_at: None }
    }
}

impl From<&v1::Cursor> for ReaderCursor {
    fn from(cursor: &v1::Cursor) -> Self {
        Self { seq: Seq::new(cursor.seq), event_at: cursor.event_at.filter(|_| cursor.seq > 0) }
    }
}

impl ReaderCursor {
    /// Whether the journal has lost the event. Reads it only if there are later events.
    pub(crate) async fn names_lost_event(
        &self,
        deps: &GatewayDeps,
        principal: &Principal,
        summary: &ConversationSummary,
    ) -> Result<bool, ApiError> {
        if self.event_at.is_none_or(|at| at == timestamp_to_proto(summary.last_event_at)) {
            return Ok(false);
        }
        let query = EventPageQuery::single_event(summary.id, principal, self.seq);
        let page = deps.sessions.read_event_page(query).await?;
        let stored = page.events.first().map(history_event_to_push).transpose()?;
        let stored = stored.and_then(|push| push.event);
        Ok(stored.is_none_or(|event| event.seq != self.seq.get() || event.at != self.event_at))
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{GatewayFixture, test_principal};
    use frontdesk_conversation::Command;
    use frontdesk_core::principal::{Origin, UserRole};
    use frontdesk_proto::protobuf_time::ProtoTimestamp;
    use frontdesk_proto::v1::{self, ErrorCode, client_frame::Request, server_frame::Frame};
    use uuid::Uuid;

    #[tokio::test]
    async fn cursor_with_the_time_of_another_event_is_rejected() {
        let fixture = GatewayFixture::start().await;
        let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
        let token = fixture.token_for(UserRole::Visitor, visitor.id);
        let id = fixture.sessions.start_conversation(&visitor);
        let mut client = fixture.connect_with_json(token.clone()).await;
        fixture.sessions.apply_command(id, &Origin::Client(visitor), &Command::RESOLVE).unwrap();
        let request = v1::GetHistory { conversation_id: id.to_string(), ..Default::default() };
        let Frame::History(history) = client.send_and_wait(Request::GetHistory(request)).await
        else {
            panic!("no history")
        };

        let cursor = |event_at| v1::Cursor { conversation_id: id.to_string(), seq: 1, event_at };
        let right = history.events[0].event.as_ref().unwrap().at;
        let wrong = right.map(|at| ProtoTimestamp { seconds: at.seconds - 1, ..at });
        for (event_at, resumed) in [(right, 1), (None, 1), (wrong, 0)] {
            let cursors = vec![cursor(event_at)];
            let (_, welcome) = fixture.send_hello(true, token.clone(), cursors).await;
            assert_eq!(welcome.resumed_conversations.len(), resumed, "{event_at:?}");
        }

        let subscribe = Request::Subscribe(v1::Subscribe { cursor: Some(cursor(wrong)) });
        let answer = client.send_and_wait(subscribe).await;
        assert!(matches!(answer, Frame::Error(e) if e.code() == ErrorCode::InvalidArgument));
    }
}
