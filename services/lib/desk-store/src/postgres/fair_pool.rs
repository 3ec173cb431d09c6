//! Connections that each run one statement at a time, and at which sites take turns.

use frontdesk_core::ids::SiteId;
use frontdesk_runtime::{FairTurn, FairTurns, TurnLimits};
use frontdesk_store::postgres::connection_pool::{PostgresConnection, PostgresPool, QueryParams};
use frontdesk_store::postgres::error::StatementError;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};
use std::sync::Arc;
use std::time::Duration;
use tokio_postgres::Row;

pub(super) struct FairPostgresPool {
    connections: PostgresPool,
    turns: FairTurns,
    max_wait: Duration,
}

impl FairPostgresPool {
    /// Each connection opens when it is first used.
    pub(super) fn new(
        settings: &PostgresSettings,
        limits: TurnLimits,
    ) -> Result<Self, PostgresOpenError> {
        Ok(Self {
            connections: PostgresPool::new(settings, limits.slots)?,
            turns: FairTurns::new(limits),
            max_wait: settings.answer_timeout(),
        })
    }

    /// The connection is the caller's until the turn is dropped.
    pub(super) async fn borrow_connection(
        &self,
        site: Option<&SiteId>,
    ) -> Result<(FairTurn, Arc<PostgresConnection>), StatementError> {
        let turn = take_turn_within(self.max_wait, &self.turns, site).await?;
        let connection = self.connections.get_or_open_preferred_connection(turn.slot()).await?;
        Ok((turn, connection))
    }

    pub(super) async fn query_rows(
        &self,
        site: &SiteId,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, StatementError> {
        let (_turn, connection) = self.borrow_connection(Some(site)).await?;
        connection.query_rows(sql, params).await
    }
}

pub(super) async fn take_turn_within(
    max_wait: Duration,
    turns: &FairTurns,
    site: Option<&SiteId>,
) -> Result<FairTurn, StatementError> {
    match tokio::time::timeout(max_wait, turns.take_turn(site)).await {
        Ok(turn) => turn.map_err(|error| StatementError::NotApplied(error.to_string())),
        Err(_) => Err(StatementError::NotApplied("other statements take too long".into())),
    }
}
