//! The team rooms that were opened to restricted agents, for the erasure log.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFact, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;
use serde_json::Value;
use uuid::Uuid;

pub(crate) struct RoomMemberships;

async fn list_members(store: &DeskStore, site: &SiteId) -> Result<Vec<(AgentId, Uuid)>, DeskError> {
    let select = sql!("SELECT account, room FROM room_members WHERE site = $1", site);
    let members: Vec<(AgentId, Uuid)> =
        store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
    Ok(members)
}

#[async_trait]
impl AccessKind for RoomMemberships {
    fn name(&self) -> &'static str {
        "room_members"
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let members = list_members(store, &site.id).await?.into_iter();
        Ok(members.map(|(account, room)| (format!("{account} {room}"), Value::Null)).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (account, room) in list_members(store, site).await? {
            let name = format!("{account} {room}");
            if matches!(logged.get(&name), Some(LoggedFact::Removed)) {
                let delete = sql!(
                    "DELETE FROM room_members WHERE site = $1 AND account = $2 AND room = $3",
                    site,
                    account,
                    room,
                );
                store.execute(delete.changing(site, ChangeTopic::Access)).await?;
            }
        }
        Ok(())
    }
}
