//! Ids, people and commands that many tests need.

use frontdesk_conversation::{Command, StartRequest};
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, QueueId, SiteId};
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::build_node_id;
use uuid::Uuid;

pub fn agent_id(n: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n))
}

pub fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n))
}

pub fn queue_id(name: &str) -> QueueId {
    name.parse().unwrap()
}

/// The one gateway that has joined the fake presence.
pub fn test_gateway_id() -> NodeId {
    build_node_id("gateway", 1).unwrap()
}

pub fn at_second(second: u64) -> Timestamp {
    Timestamp::from_millis(second * 1_000)
}

pub fn at_minute(minute: u64) -> Timestamp {
    at_second(minute * 60)
}

/// A person of the demo site.
pub fn test_principal(role: UserRole, id: Uuid) -> Principal {
    Principal {
        site: demo_site(),
        role,
        id,
        name: "".into(),
        is_bot: false,
        queues: ReadableQueues::widest_for(role),
    }
}

/// A request that names nothing but its queue.
pub fn start_request(queue: &str) -> StartRequest {
    StartRequest::for_queue(queue_id(queue))
}

/// A message with an id of its own.
pub fn new_message(text: &str) -> Command {
    Command::send_text(Uuid::now_v7().to_string().parse().unwrap(), text.into())
}

pub fn demo_site() -> SiteId {
    "demo".parse().unwrap()
}

pub fn test_agent_id() -> AgentId {
    agent_id(0xA)
}
