//! The list of an account's open sign-ins. People see and end only their own.
//!
//! Each account counts its sign-ins, and a token names its sign-in by that number. A gateway accepts
//! a number that is higher than its cached count, so that a sign-in need not be announced. After a
//! restore, however, such a number may belong to a sign-in that the backup lacks, which nobody could
//! see or end. Each desk therefore raises a floor at its start, to the seconds since 1970. All
//! numbers up to the floor count as used, so a lost sign-in has ended and its number is not reused.

use super::sign_ins::SignIns;
use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_rpc::sign_in::NewSignIn;
use frontdesk_desk_store::desk::{DeskStoreError, Statement, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_runtime::changes::ChangeTopic;
use serde_json::json;

/// Their ids travel with the account, in about 2 KB.
pub(super) const MAX_OPEN_SIGN_INS: u32 = 200;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<SignIns>) {
    handlers.add(list_own_sign_ins);
    handlers.add(end_own_sign_in);
}

async fn list_own_sign_ins(
    call: ApiCall,
    _: v1::ListOwnSignInsRequest,
) -> Result<v1::ListOwnSignInsResponse, DeskError> {
    let list =
        call.desk.store.list_sign_ins(call.site(), call.author.id, call.sign_in, call.author.at);
    Ok(v1::ListOwnSignInsResponse { sign_ins: list.await? })
}

async fn end_own_sign_in(
    call: ApiCall,
    request: v1::EndOwnSignInRequest,
) -> Result<v1::EndOwnSignInResponse, DeskError> {
    let id = match request.sign_in_id.as_str() {
        "current" => call.sign_in,
        id => parse_optional("sign_in_id", id)?.map(SignInId),
    };
    let id = id.ok_or(DeskError::NotFound("sign-in"))?;
    let account = call.author.id;
    if Some(id) != call.sign_in {
        call.audit(account, json!({ "sign_in_id": id })).await?;
    }

    let delete = sql!(
        "DELETE FROM sign_ins WHERE site = $1 AND account = $2 AND id = $3",
        call.site(),
        account,
        id.0
    );
    call.desk.store.end_sign_ins(call.site(), delete).await?;
    Ok(v1::EndOwnSignInResponse {})
}

impl DeskStore {
    /// Also deletes the site's expired sign-ins, and the account's oldest if it has too many.
    pub(crate) async fn add_sign_in(&self, new: &NewSignIn) -> StoreResult<SignInId> {
        let NewSignIn { site, account, origin, .. } = new;
        let expire =
            sql!("DELETE FROM sign_ins WHERE site = $1 AND expires_at <= $2", site, origin.at);
        self.execute(expire).await?;
        let count = sql!(
            "UPDATE accounts SET last_sign_in = 1 +
                CASE WHEN last_sign_in > sign_in_floor THEN last_sign_in ELSE sign_in_floor END
            WHERE site = $1 AND id = $2 RETURNING last_sign_in",
            site,
            account,
        );
        let insert = sql!(
            "INSERT INTO sign_ins (site, account, id, generation, with_provider, started_at,
                expires_at, network_address, user_agent)
            SELECT site, id, last_sign_in, $2, $3, $4, $5, $6, $7 FROM accounts WHERE id = $1",
            account,
            new.token_generation,
            new.with_provider,
            origin.at,
            new.expires_at,
            origin.client_address,
            new.user_agent,
        );
        let mut counted = self.transaction(vec![count.or_missing("account"), insert]).await?;
        let id = counted.pop().ok_or(DeskStoreError::Missing("account"))?.read()?;

        self.end_surplus_sign_ins(site, *account).await?;
        Ok(SignInId(id))
    }

    /// Ends the sign-ins that began before `now` and that the database does not know. This relies on
    /// an account signing in less than once a second on average.
    pub(crate) async fn end_lost_sign_ins(&self, now: Timestamp) -> StoreResult<()> {
        let floor = now.as_millis() / 1_000;
        self.execute(sql!("UPDATE accounts SET sign_in_floor = $1 WHERE sign_in_floor < $1", floor))
            .await
    }

    /// A transaction of its own, so that only a sign-in that ends another one announces a change.
    async fn end_surplus_sign_ins(&self, site: &SiteId, account: AgentId) -> StoreResult<()> {
        let trim = sql!(
            "DELETE FROM sign_ins WHERE account = $1 AND id <= (SELECT id FROM sign_ins
                WHERE account = $1 ORDER BY id DESC LIMIT 1 OFFSET {MAX_OPEN_SIGN_INS})",
            account,
        );
        self.end_sign_ins(site, trim).await
    }

    /// Announces a change only if a sign-in has ended, because each change costs all gateways work.
    async fn end_sign_ins(&self, site: &SiteId, delete: Statement) -> StoreResult<()> {
        match self.execute(delete.or_missing("sign-in").changing(site, ChangeTopic::SignIns)).await
        {
            Err(DeskStoreError::Missing(_)) => Ok(()),
            ended => ended,
        }
    }

    pub(super) async fn list_sign_ins(
        &self,
        site: &SiteId,
        account: AgentId,
        current: Option<SignInId>,
        now: Timestamp,
    ) -> StoreResult<Vec<v1::OpenSignIn>> {
        let select = sql!(
            "SELECT id, started_at, network_address, user_agent FROM sign_ins
            WHERE site = $1 AND account = $2 AND expires_at > $3
                AND generation = (SELECT generation FROM accounts WHERE id = $2) ORDER BY id DESC",
            site,
            account,
            now,
        );

        let sign_ins = self.fetch_all(select, |row| {
            let id: u32 = row.read()?;
            Ok(v1::OpenSignIn {
                id: id.to_string(),
                started_at: Some(timestamp_to_proto(row.read()?)),
                network_address: row.read()?,
                user_agent: row.read()?,
                current: current == Some(SignInId(id)),
            })
        });
        sign_ins.await
    }
}
