//! Answers every message of a visitor: `FRONTDESK_API_KEY=fdk_… bot URL`.

use frontdesk_client::v1::{ParticipantKind, event::Body};
use frontdesk_client::{Chat, Client, ClientError, Login};

#[tokio::main]
async fn main() -> Result<(), ClientError> {
    let url = std::env::args().nth(1).expect("needs URL");
    let key = std::env::var("FRONTDESK_API_KEY").expect("needs FRONTDESK_API_KEY");
    let mut chats = Client::open(&url, Login::key(key)).await?.assigned_chats();
    let mut tasks = tokio::task::JoinSet::new();
    loop {
        tokio::select! {
            chat = chats.next() => drop(tasks.spawn(serve(chat?))),
            Some(Ok(Err(error))) = tasks.join_next() => eprintln!("a chat has failed: {error}"),
        }
    }
}

async fn serve(mut chat: Chat) -> Result<(), ClientError> {
    while let Some(event) = chat.next().await? {
        let is_from_visitor = event.by.is_some_and(|by| by.kind() == ParticipantKind::Visitor);
        if is_from_visitor && let Some(Body::Message(message)) = event.body {
            // With this id the answer is stored once, even if the bot restarts and reads again.
            let id = format!("re-{}", event.seq);
            chat.send(format!("You wrote {} bytes.", message.text.len())).id(id).await?;
        }
    }
    Ok(())
}
