//! Creates closed conversations on a server: `create_closed_conversations ADDRESS SITE_KEY COUNT`.
//! A hundred visitors work in parallel; each opens and closes one conversation after the other.

use frontdesk_client::{ClientSession, ClientSessionSettings, GatewayAddress, Login, Transport};
use frontdesk_proto::v1::CloseConversation;
use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const PARALLEL_VISITORS: usize = 100;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [address, site_key, count] = arguments.as_slice() else {
        return Err("usage: create_closed_conversations ADDRESS SITE_KEY COUNT".into());
    };
    let address: GatewayAddress = address.parse()?;
    let remaining = Arc::new(AtomicUsize::new(count.parse()?));
    let (transport, login) = (Transport::WebSocketProtobuf, Login::visitor(site_key));
    let mut tasks = Vec::new();
    for _ in 0..PARALLEL_VISITORS {
        let settings =
            ClientSessionSettings::sign_in(address.clone(), transport, login.clone(), "");
        let visitor = ClientSession::new(settings.await?);
        tasks.push(tokio::spawn(create_closed_conversations(visitor, remaining.clone())));
    }
    for task in tasks {
        task.await?.map_err(|e| e.to_string())?;
    }
    Ok(())
}

async fn create_closed_conversations(
    mut visitor: ClientSession,
    remaining: Arc<AtomicUsize>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let decrement = |left: usize| left.checked_sub(1);
    while remaining.fetch_update(Ordering::Relaxed, Ordering::Relaxed, decrement).is_ok() {
        let conversation_id = visitor.start_conversation("").await?.conversation_id;
        visitor.send_typed_request(CloseConversation { conversation_id }).await?;
    }
    Ok(())
}
