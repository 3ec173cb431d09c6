//! Frontdesk over WebSocket with Protobuf. Visitors start conversations and agents accept them
//! before the first measured message.

use crate::ComparisonResult;
use crate::arguments::ComparisonArgs;
use crate::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use crate::compared_systems::ComparedSystem;
use crate::load_driver::{DriverResult, drive_load};
use crate::message_label::MessageLabel;
use crate::server_group::ServerGroup;
use bytes::Bytes;
use frontdesk_client::TokenClient;
use frontdesk_loadtest::message_payload::ChatSide;
use frontdesk_loadtest::test_accounts::{StaffLogin, TestAccounts};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentStatus, ClientBatch, ClientFrame, Error, Event, Hello, Participant,
    ParticipantKind, Pong, SendMessage, ServerBatch, ServerFrame, SetStatus, StartConversation,
};
use prost::Message as _;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use tokio::process::Command;
use uuid::Uuid;

const HELLO_REQUEST_ID: u32 = u32::MAX;

pub(crate) async fn measure_frontdesk(
    system: ComparedSystem,
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    let load = arguments.build_comparison_load();
    let mut command = frontdesk_command(arguments.frontdesk_binary(system));
    let folder = servers.folder.path();
    if matches!(system, ComparedSystem::Frontdesk | ComparedSystem::BaselineFrontdesk) {
        command
            .args(["dev", "--empty", "--listen", "127.0.0.1:0", "--data"])
            .arg(folder.join("data"));
    } else {
        command.args(["cluster", "up", "--base-port", "0", "--data"]).arg(folder);
    }

    command.args(["--output", "json", "--extra-agents", &load.agents.to_string()]);
    let ready = servers.start_announcing_server("frontdesk", command).await?;
    // Only a cluster lists its gateways.
    let gateways = ready.get("gateways").cloned().unwrap_or(serde_json::json!([ready["listen"]]));
    let mut gateways: Vec<String> = serde_json::from_value(gateways)?;
    let tokens = TokenClient::new(&gateways[0].parse()?)?;
    let accounts = TestAccounts::parse_accounts(&ready.to_string())?;
    let logins = accounts.agent_logins(load.agents)?;
    let conversations = Arc::new(PairConversationIds::new(load.pairs));
    let new_client = async |client: PlannedClient| {
        let StaffLogin { email, password } = &logins[client.agent];
        let issued = match client.side {
            ChatSide::Agent => tokens.sign_in(&accounts.site, email, password).await?,
            ChatSide::Visitor => tokens.issue_visitor_token(&accounts.site_key).await?,
        };
        // Frontdesk decides which agent gets which visitor, so clients use the gateways in turn.
        gateways.rotate_left(1);
        let url = format!("{}/v1/ws", gateways[0].replacen("http", "ws", 1));
        Ok((
            url,
            FrontdeskClient { client, token: issued.token, conversations: conversations.clone() },
        ))
    };
    drive_load(&load, &servers.process_ids(), new_client).await
}

/// Default settings except that the limits are lifted: the generator does the work of hundreds of
/// clients.
fn frontdesk_command(program: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("FRONTDESK_") {
            command.env_remove(name);
        }
    }
    command.env("FRONTDESK_GATEWAY__UNLIMITED_NETWORKS", r#"["127.0.0.0/8"]"#);
    command.env("FRONTDESK_LOG__LEVEL", "error");
    command
}

/// The conversation ids of all pairs, chosen by the client.
struct PairConversationIds {
    conversation_ids: Vec<String>,
    pair_by_conversation_id: HashMap<String, u32>,
}

impl PairConversationIds {
    fn new(pairs: u32) -> Self {
        let ids: Vec<String> = (0..pairs).map(|_| Uuid::now_v7().to_string()).collect();
        Self {
            pair_by_conversation_id: ids.iter().cloned().zip(0..).collect(),
            conversation_ids: ids,
        }
    }
}

struct FrontdeskClient {
    client: PlannedClient,
    token: String,
    conversations: Arc<PairConversationIds>,
}

/// In Protobuf, batches that are joined form one batch.
fn encode_request(id: u32, request: Request) -> Vec<u8> {
    ClientBatch { frames: vec![ClientFrame { id, request: Some(request) }] }.encode_to_vec()
}

impl FrontdeskClient {
    fn first_request(&self) -> Request {
        if self.client.side == ChatSide::Agent {
            let status = AgentStatus::Online.into();
            return Request::SetStatus(SetStatus { status, reason: String::new() });
        }
        let conversation_id =
            self.conversations.conversation_ids[self.client.pairs[0] as usize].clone();
        Request::Start(StartConversation { conversation_id, ..StartConversation::default() })
    }

    fn convert_event(&self, event: Event) -> Option<ClientEvent> {
        let pair = *self.conversations.pair_by_conversation_id.get(&event.conversation_id)?;
        let own_kind = match self.client.side {
            ChatSide::Agent => ParticipantKind::Agent,
            ChatSide::Visitor => ParticipantKind::Visitor,
        };
        let is_own = event.by.as_ref().map(Participant::kind) == Some(own_kind);
        match event.body? {
            Body::Assigned(_) => Some(ClientEvent::PairReady(pair)),
            // The server also sends users their own messages. They are not deliveries.
            Body::Message(message) if !is_own => {
                Some(ClientEvent::Received { pair, text: message.text.into() })
            }
            _ => None,
        }
    }
}

impl ClientProtocol for FrontdeskClient {
    const SUBPROTOCOL: Option<&'static str> = Some("frontdesk.v1.proto");
    /// The protocol allows no more requests in a batch.
    const PACKETS_PER_FRAME: usize = 64;
    /// Each batch of the server is answered by itself.
    const FRAMES_PER_READ: usize = 1;

    fn first_packets(&self) -> Vec<Vec<u8>> {
        let client_name = concat!("frontdesk-rivals/", env!("CARGO_PKG_VERSION")).to_owned();
        let hello = Hello { token: self.token.clone(), resume_cursors: Vec::new(), client_name };
        vec![encode_request(HELLO_REQUEST_ID, Request::Hello(hello))]
    }

    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        let send = SendMessage {
            conversation_id: self.conversations.conversation_ids[label.pair as usize].clone(),
            client_msg_id: format!("{:x}", label.message_number),
            text,
            ..SendMessage::default()
        };
        encode_request(id, Request::Send(send))
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        let reply = |request| ClientEvent::Reply(encode_request(0, request));
        for ServerFrame { id, frame } in ServerBatch::decode(frame)?.frames {
            match frame {
                Some(Frame::Welcome(_)) => events.push(reply(self.first_request())),
                Some(Frame::Event(push)) => {
                    events.extend(push.event.and_then(|event| self.convert_event(event)))
                }
                Some(Frame::Sent(_)) => events.push(ClientEvent::Acknowledged(id)),
                Some(Frame::Offer(offer)) => {
                    let conversation_id = offer.conversation_id;
                    let offer_id = offer.offer_id;
                    let accept = AcceptOffer { conversation_id, offer_id };
                    events.push(reply(Request::AcceptOffer(accept)));
                }
                Some(Frame::Ping(_)) => events.push(reply(Request::Pong(Pong {}))),
                // Frontdesk repeats offers by itself. Any other failure shows when a pair does not
                // become ready.
                Some(Frame::Error(Error { message, .. })) if id == 0 => {
                    eprintln!("Frontdesk refused: {message}")
                }
                Some(Frame::Error(Error { message, .. })) => {
                    return Err(format!("Frontdesk refused: {message}").into());
                }
                _ => {}
            }
        }
        Ok(())
    }
}
