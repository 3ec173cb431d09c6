//! A client for the courier. It implements the calls of all subjects.

use crate::calls::{CallRoute, RpcMethod, decode_json};
use crate::{ApiError, ClusterClient};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use std::sync::Arc;

pub struct RemoteCourier {
    cluster: Arc<ClusterClient>,
}

impl RemoteCourier {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        Self { cluster }
    }

    pub(crate) async fn send_call<T: DeserializeOwned>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError> {
        decode_json(&self.cluster.send_call(route, method, request).await?)
    }
}
