//! Connections that each run one statement at a time, and at which sites take turns.

use frontdesk_core::ids::SiteId;
use frontdesk_runtime::{FairTurn, FairTurns, TurnLimits};
use frontdesk_store::pool_meter::GaugeShare;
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

/// No other caller gets the connection until this is dropped.
pub(super) struct BorrowedConnection {
    connection: Arc<PostgresConnection>,
    _in_use: GaugeShare,
    _turn: FairTurn,
}

impl BorrowedConnection {
    pub(super) fn connection(&self) -> &PostgresConnection {
        &self.connection
    }
}

impl FairPostgresPool {
    /// Each connection opens when it is first used.
    pub(super) fn new(
        name: &'static str,
        settings: &PostgresSettings,
        limits: TurnLimits,
    ) -> Result<Self, PostgresOpenError> {
        Ok(Self {
            connections: PostgresPool::new(name, settings, limits.slots)?,
            turns: FairTurns::new(limits),
            max_wait: settings.answer_timeout(),
        })
    }

    pub(super) async fn borrow_connection(
        &self,
        site: Option<&SiteId>,
    ) -> Result<BorrowedConnection, StatementError> {
        let borrowing = async {
            let turn = take_turn_within(self.max_wait, &self.turns, site).await?;
            let connection = self.connections.get_or_open_preferred_connection(turn.slot()).await?;
            Ok::<_, StatementError>((turn, connection))
        };
        let ((_turn, connection), _in_use) =
            self.connections.meter().measure_wait(borrowing).await?;
        Ok(BorrowedConnection { connection, _in_use, _turn })
    }

    pub(super) async fn query_rows(
        &self,
        site: &SiteId,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, StatementError> {
        let borrowed = self.borrow_connection(Some(site)).await?;
        borrowed.connection().query_rows(sql, params).await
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
