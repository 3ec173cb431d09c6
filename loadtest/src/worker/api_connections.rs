//! The connections on which a worker's staff call the API. They share them, as behind a load
//! balancer, so that a large team needs few file descriptors.

use frontdesk_client::grpc_error::error_of_status;
use frontdesk_client::{ApiClient, GatewayAddress};
use frontdesk_proto::method::UnaryRequest;
use parking_lot::Mutex;
use std::collections::btree_map::{BTreeMap, Entry};
use tonic::Status;

/// A gateway allows 256 calls at once on a connection, and a workspace makes up to four.
const USERS_PER_CONNECTION: u32 = 64;

/// By the gateway's address and the number of a group of users.
#[derive(Default)]
pub(super) struct ApiConnections(Mutex<BTreeMap<(String, u32), ApiClient>>);

impl ApiConnections {
    /// Tries the next gateway if one does not answer. It never repeats a rejected call.
    pub(super) async fn call_any_gateway<R: UnaryRequest + Clone>(
        &self,
        gateways: &[GatewayAddress],
        user_number: u32,
        token: &str,
        request: R,
    ) -> Result<R::Answer, Status> {
        let mut failure = Status::unavailable("there is no gateway");
        for attempt in 0..gateways.len() {
            let gateway = (user_number as usize + attempt) % gateways.len();
            let api = self
                .find_client(&gateways[gateway], user_number, token)
                .map_err(Status::internal)?;
            match api.call(request.clone()).await {
                Err(status) if error_of_status(&status).is_none() => failure = status,
                answer => return answer,
            }
        }
        Err(failure)
    }

    fn find_client(
        &self,
        address: &GatewayAddress,
        user_number: u32,
        token: &str,
    ) -> Result<ApiClient, String> {
        let key = (address.authority().to_owned(), user_number / USERS_PER_CONNECTION);
        let mut clients = self.0.lock();
        let client = match clients.entry(key) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(ApiClient::connect_lazily(address).map_err(|e| e.to_string())?)
            }
        };
        client.with_token(token).map_err(|error| error.to_string())
    }
}
