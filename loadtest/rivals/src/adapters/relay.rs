//! The bare relay, which has its own small binary protocol.

use crate::ComparisonResult;
use crate::arguments::{ComparisonArgs, binary_folder};
use crate::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use crate::load_driver::{DriverResult, drive_load};
use crate::message_label::MessageLabel;
use crate::relay_server::{PairSideId, RelayFrame};
use crate::server_group::ServerGroup;
use bytes::Bytes;
use tokio::process::Command;

pub(crate) async fn measure_relay(
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    let command = Command::new(binary_folder().join("frontdesk-relay"));
    let port = &servers.start_announcing_server("relay", command).await?["port"];
    let new_client = async |client| Ok((format!("ws://127.0.0.1:{port}/"), RelayClient(client)));
    drive_load(&arguments.build_comparison_load(), &servers.process_ids(), new_client).await
}

pub struct RelayClient(pub PlannedClient);

impl ClientProtocol for RelayClient {
    fn first_packets(&self) -> Vec<Vec<u8>> {
        let sides = self.0.pairs.iter().map(|&pair| PairSideId { pair, side: self.0.side });
        sides.map(|side| RelayFrame::Join(side).encode_frame()).collect()
    }

    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        let sender = PairSideId { pair: label.pair, side: label.side };
        RelayFrame::Message { sender, message_number: id, text: text.as_bytes() }.encode_frame()
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        events.push(match RelayFrame::parse_frame(&frame).ok_or("unknown frame")? {
            RelayFrame::Join(side) => ClientEvent::PairReady(side.pair),
            RelayFrame::Acknowledged { message_number, .. } => {
                ClientEvent::Acknowledged(message_number)
            }
            RelayFrame::Message { sender, text, .. } => {
                ClientEvent::Received { pair: sender.pair, text: frame.slice_ref(text) }
            }
        });
        Ok(())
    }
}
