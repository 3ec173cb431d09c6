//! Says which client sends the RPCs of which roles that take JSON.

use super::RemoteDesk;
use crate::calls::{CallRoute, JsonCallSender, RpcMethod, ToCluster, ToDesk, ToProcess};
use crate::{ApiError, ClusterClient, ProcessClient};
use bytes::Bytes;
use serde::de::DeserializeOwned;

macro_rules! json_senders {
    ($($Client:ty: $Destination:ty),*) => {$(
        impl JsonCallSender<$Destination> for $Client {
            fn send_json_call<T: DeserializeOwned + Clone + Send + Sync + 'static>(
                &self,
                route: CallRoute,
                method: RpcMethod,
                request: Bytes,
            ) -> impl Future<Output = Result<T, ApiError>> + Send {
                self.send_call(route, method, request)
            }
        }
    )*};
}

json_senders!(ClusterClient: ToCluster, RemoteDesk: ToDesk, ProcessClient: ToProcess);
