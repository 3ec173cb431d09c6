//! The real server of a case, and a supervisor who reaches it without the proxy.

use frontdesk_client::v1::{
    Audience, Event, GetHistory, JoinConversation, SendMessage, SendWhisper,
};
use frontdesk_client::{Client, Login};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::new_uuid;

pub(crate) struct ConformanceSite {
    pub(crate) supervisor: Client,
    pub(crate) server: TestServer,
}

impl ConformanceSite {
    pub(crate) async fn start() -> Self {
        Self::start_with(ServerOptions::default()).await
    }

    pub(crate) async fn start_with(options: ServerOptions) -> Self {
        // A late Hello ends a client for good, and a busy machine must not cause that.
        let server =
            options.with_setting("gateway.hello_timeout_seconds", 300).start_server().await;
        let account = server.supervisor_account();
        let password = account.password.expect("the account has no password");
        let login = Login::password(&server.ready_message().site, account.email, password);
        let supervisor = Client::open(server.base_url(), login).await.expect("cannot sign in");
        Self { supervisor, server }
    }

    pub(crate) fn site_key(&self) -> &str {
        &self.server.ready_message().site_key
    }

    pub(crate) async fn join_conversation(&self, conversation: &str) {
        let join = JoinConversation { conversation_id: conversation.to_owned() };
        let joined = with_step_timeout("the supervisor joins", self.supervisor.request(join)).await;
        joined.expect("the supervisor cannot join");
    }

    /// Sends a whisper before the message, so that the visitor's `seq` has gaps.
    pub(crate) async fn answer_visitor(&self, conversation: &str, text: &str) {
        let conversation_id = conversation.to_owned();
        let text = text.to_owned();
        let whisper = SendWhisper {
            conversation_id: conversation_id.clone(),
            client_msg_id: new_uuid(),
            text: "for staff only".to_owned(),
        };
        let message =
            SendMessage { conversation_id, client_msg_id: new_uuid(), text, ..Default::default() };
        with_step_timeout("the supervisor's messages are stored", async {
            self.supervisor.request(whisper).await.expect("the supervisor cannot whisper");
            self.supervisor.request(message).await.expect("the supervisor cannot send");
        })
        .await;
    }

    /// The stored events that the visitor may see.
    pub(crate) async fn read_public_transcript(&self, conversation: &str) -> Vec<Event> {
        let mut events: Vec<Event> = Vec::new();
        loop {
            let request = GetHistory {
                conversation_id: conversation.to_owned(),
                after_seq: events.last().map_or(0, |event| event.seq),
                limit: 200,
                backwards: false,
            };
            let page = with_step_timeout("the history", self.supervisor.request(request)).await;
            let page = page.expect("cannot read the history");
            events.extend(page.events.into_iter().filter_map(|push| push.event));
            if !page.has_more {
                events.retain(|event| event.audience() == Audience::Public);
                return events;
            }
        }
    }
}
