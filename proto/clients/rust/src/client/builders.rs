//! Builders for a new chat and for a message.

use super::task::{AnswerReceiver, ClientCommand};
use super::{Chat, Client, ClientError};
use crate::v1::{Answer, Attachment, SendMessage, Sent, StartConversation};
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use uuid::{NoContext, Timestamp, Uuid};

/// A chat that has not started yet, from [`Client::start`].
#[derive(Debug)]
#[must_use = "the chat starts with `send`"]
pub struct StartBuilder<'a> {
    client: &'a Client,
    request: StartConversation,
}

impl<'a> StartBuilder<'a> {
    pub(super) fn new(client: &'a Client) -> Self {
        Self { client, request: StartConversation::default() }
    }

    /// The name of the queue. Without it, the site's routes choose one.
    pub fn queue(mut self, name: impl Into<String>) -> Self {
        self.request.queue = name.into();
        self
    }

    /// The visitor's display name, at most 80 characters.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.request.visitor_name = name.into();
        self
    }

    /// Adds an attribute for agents and routes, such as an order number. A chat has at most 32,
    /// with keys of up to 64 bytes and values of up to 1,024 bytes.
    pub fn attribute(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.request.attributes.insert(key.into(), value.into());
        self
    }

    /// The visitor's language as a BCP 47 tag, such as `de-AT`.
    pub fn language(mut self, tag: impl Into<String>) -> Self {
        self.request.language = tag.into();
        self
    }

    /// The channel that the visitor uses: `web` or `app`.
    pub fn channel(mut self, name: impl Into<String>) -> Self {
        self.request.channel = name.into();
        self
    }

    /// The version of the text in [`Client::welcome`] that the visitor has accepted.
    pub fn consent(mut self, version: impl Into<String>) -> Self {
        self.request.consent_version = version.into();
        self
    }

    /// Starts the chat with this first message, and returns when the server has stored both.
    ///
    /// # Errors
    ///
    /// Rejected if the site's consent is missing, or if the visitor has too many open chats.
    pub async fn send(self, text: impl Into<String>) -> Result<Chat, ClientError> {
        let Self { client, mut request } = self;
        // The server rejects an id whose time is far from its own.
        let now = client.0.status.borrow().server_time();
        let time = Timestamp::from_unix(NoContext, now.as_secs(), now.subsec_nanos());
        request.conversation_id = Uuid::new_v7(time).to_string();
        request.first_message = Some(new_message("", text.into()));
        let state = client.request(request).await?;
        client.chat(&state.conversation_id).await
    }
}

fn new_message(conversation_id: &str, text: String) -> SendMessage {
    SendMessage {
        conversation_id: conversation_id.to_owned(),
        client_msg_id: Uuid::now_v7().to_string(),
        text,
        ..SendMessage::default()
    }
}

/// A message that has not been sent yet, from [`Chat::send`]. Awaiting it sends the message, and
/// returns when the server has stored it durably.
#[derive(Debug)]
#[must_use = "the message is sent when it is awaited"]
pub struct MessageBuilder {
    client: Client,
    message: SendMessage,
}

impl MessageBuilder {
    pub(super) fn new(client: Client, conversation_id: &str, text: String) -> Self {
        Self { client, message: new_message(conversation_id, text) }
    }

    /// Replaces the random id with this one of 1–64 bytes. The server stores only one message with
    /// this id from this sender in this chat; a repeat gets [`Sent::duplicate`].
    pub fn id(mut self, id: impl Into<String>) -> Self {
        self.message.client_msg_id = id.into();
        self
    }

    /// Adds a file from [`Chat::upload`]; at most 10.
    pub fn attachment(mut self, file: &Attachment) -> Self {
        self.message.attachment_ids.push(file.id.clone());
        self
    }

    pub(super) fn answer(mut self, answer: Answer) -> Self {
        self.message.answer = Some(Box::new(answer));
        self
    }

    /// Returns as soon as the message is in the outbox, without waiting for the server. Messages
    /// are stored in the order of these calls.
    ///
    /// # Errors
    ///
    /// Fails if the storage cannot be written, or if 16,384 requests are waiting.
    pub async fn enqueue(self) -> Result<QueuedMessage, ClientError> {
        let Self { client, message } = self;
        let (reply, queued) = oneshot::channel();
        client.send_command(ClientCommand::Send(Box::new(message), reply)).await?;
        let answer = queued.await.map_err(|_| client.end_reason())??;
        Ok(QueuedMessage { client, answer })
    }
}

impl IntoFuture for MessageBuilder {
    type Output = Result<Sent, ClientError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { self.enqueue().await?.stored().await })
    }
}

/// A message in the outbox. The client sends it even if this is dropped.
#[derive(Debug)]
pub struct QueuedMessage {
    client: Client,
    answer: AnswerReceiver,
}

impl QueuedMessage {
    /// Waits until the server has stored the message durably.
    ///
    /// # Errors
    ///
    /// Rejected if the chat is resolved or the message exceeds a limit.
    pub async fn stored(self) -> Result<Sent, ClientError> {
        self.client.receive_answer::<SendMessage>(self.answer).await
    }
}
