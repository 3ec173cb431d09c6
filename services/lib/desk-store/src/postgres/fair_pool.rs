//! Connections that each run one statement at a time, and at which sites take turns. Writes never
//! take all turns of the pool or of a site, so reads go on while commits wait for a standby.

use frontdesk_core::ids::SiteId;
use frontdesk_runtime::{FairTurn, FairTurns, TurnLimits};
use frontdesk_store::pool_meter::GaugeShare;
use frontdesk_store::postgres::connection_pool::{
    ConnectionUse, PostgresConnection, PostgresPool, QueryParams,
};
use frontdesk_store::postgres::error::StatementError;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use tokio_postgres::Row;

pub(super) struct FairPostgresPool {
    connections: PostgresPool,
    turns: FairTurns,
    /// A write takes one of these first.
    write_turns: FairTurns,
    max_wait: Duration,
}

/// No other caller gets the connection until this is dropped.
pub(super) struct BorrowedConnection {
    connection: Arc<PostgresConnection>,
    _in_use: GaugeShare,
    _turn: FairTurn,
    _write_turn: Option<FairTurn>,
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
        let write_limits = TurnLimits {
            slots: (limits.slots - 1).max(1),
            slots_per_site: (limits.slots_per_site - 1).max(1),
            ..limits
        };
        Ok(Self {
            connections: PostgresPool::new(name, settings, limits.slots)?
                .with_writes_on_all_slots(),
            write_turns: FairTurns::new(write_limits),
            turns: FairTurns::new(limits),
            max_wait: settings.answer_timeout(),
        })
    }

    pub(super) async fn borrow_connection(
        &self,
        site: Option<&SiteId>,
        sql: &'static str,
    ) -> Result<BorrowedConnection, StatementError> {
        let usage = ConnectionUse::of_statement(sql);
        let borrowing = async {
            let deadline = Instant::now() + self.max_wait;
            let write_turn = match usage {
                ConnectionUse::Read => None,
                ConnectionUse::Write => {
                    Some(take_turn_until(deadline, &self.write_turns, site).await?)
                }
            };
            let turn = take_turn_until(deadline, &self.turns, site).await?;
            let opening = self.connections.get_or_open_preferred_connection(turn.slot(), usage);
            Ok::<_, StatementError>((write_turn, turn, opening.await?))
        };
        let ((_write_turn, _turn, connection), _in_use) =
            self.connections.meter().measure_wait(borrowing).await?;
        Ok(BorrowedConnection { connection, _in_use, _turn, _write_turn })
    }

    pub(super) async fn query_rows(
        &self,
        site: &SiteId,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, StatementError> {
        let borrowed = self.borrow_connection(Some(site), sql).await?;
        borrowed.connection().query_rows(sql, params).await
    }
}

pub(super) async fn take_turn_until(
    deadline: Instant,
    turns: &FairTurns,
    site: Option<&SiteId>,
) -> Result<FairTurn, StatementError> {
    match timeout_at(deadline, turns.take_turn(site)).await {
        Ok(turn) => turn.map_err(|error| StatementError::NotApplied(error.to_string())),
        Err(_) => Err(StatementError::NotApplied("other statements take too long".into())),
    }
}
