//! Starts and stops the tasks of the sites that this process owns.

use super::Subject;
use crate::CourierContext;
use async_trait::async_trait;
use frontdesk_core::ids::Epoch;
use frontdesk_core::shard::ShardId;
use frontdesk_rpc::{AcquireError, Courier, ShardHost, ShardOwnership};
use std::sync::Arc;

pub(crate) struct Follower;

impl Follower {
    pub(crate) fn start_following(
        _: &CourierContext,
        _: Vec<Arc<dyn Subject>>,
        _: ShardOwnership,
    ) -> Arc<Self> {
        Arc::new(Self)
    }

    pub(crate) async fn stop_following(&self) {}
}

impl Courier for Follower {}

#[async_trait]
impl ShardHost for Follower {
    async fn acquire_shards(&self, _: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        Ok(())
    }

    async fn release_shards(&self, _: &[ShardId]) {}
}
