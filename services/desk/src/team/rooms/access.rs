//! Finds the rooms that a caller may see, and adds restricted agents to team rooms.
//!
//! Such agents often work for another company, so the team's talk is closed to them until a
//! supervisor opens a room. A mention does not open it, because any agent could then hand out the
//! room's whole history by accident.

use super::store::with_room_pushes;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_core::ids::AgentId;
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_runtime::changes::ChangeTopic;
use serde_json::json;
use std::collections::BTreeSet;
use uuid::Uuid;

const MAX_LISTED_AGENTS: u32 = 1_000;

pub(super) async fn find_visible_room(
    call: &ApiCall,
    id: &str,
) -> Result<(Uuid, v1::Room), DeskError> {
    let id: Uuid = id.parse().unwrap_or_default();
    let mut found = call.desk.store.list_rooms(call.site(), call.author.id, Some(id)).await?;
    Ok((id, found.pop().ok_or(DeskError::NotFound("room"))?))
}

pub(super) async fn find_team_room(
    call: &ApiCall,
    id: &str,
) -> Result<(Uuid, v1::Room), DeskError> {
    let (id, room) = find_visible_room(call, id).await?;
    if room.colleague_id.is_empty() {
        Ok((id, room))
    } else {
        Err(DeskError::NotFound("team room"))
    }
}

pub(super) async fn list_room_members(
    call: ApiCall,
    request: v1::ListRoomMembersRequest,
) -> Result<v1::ListRoomMembersResponse, DeskError> {
    let (room, _) = find_team_room(&call, &request.room_id).await?;
    let select = sql!(
        "SELECT a.id, a.profile::json ->> 'name', m.room IS NOT NULL FROM accounts a
        LEFT JOIN room_members m ON m.site = a.site AND m.account = a.id AND m.room = $2
        WHERE a.site = $1 AND a.role = 'restricted_agent' AND NOT a.disabled
        ORDER BY 2 LIMIT {MAX_LISTED_AGENTS}",
        call.site(),
        room
    );
    let restricted_agents = call.desk.store.fetch_all(select, read_room_member).await?;
    Ok(v1::ListRoomMembersResponse { restricted_agents })
}

fn read_room_member(row: &mut Row) -> StoreResult<v1::RoomMember> {
    let colleague_id = row.read::<Uuid>()?.to_string();
    Ok(v1::RoomMember { colleague_id, name: row.read()?, is_member: row.read()? })
}

pub(super) async fn set_room_member(
    call: ApiCall,
    request: v1::SetRoomMemberRequest,
) -> Result<v1::Room, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let (id, room) = find_team_room(&call, &request.room_id).await?;
    let colleague: AgentId = request.colleague_id.parse()?;
    if store.find_account(site, colleague).await?.is_none() {
        return Err(DeskError::NotFound("colleague"));
    }

    call.audit(colleague, json!({ "room_id": room.room_id, "is_member": request.is_member }))
        .await?;
    let change = if request.is_member {
        sql!(
            "INSERT INTO room_members (site, account, room) VALUES ($1, $2, $3)
            ON CONFLICT DO NOTHING",
            site,
            colleague,
            id
        )
    } else {
        sql!(
            "DELETE FROM room_members WHERE site = $1 AND account = $2 AND room = $3",
            site,
            colleague,
            id
        )
    };
    let change = change.changing(site, ChangeTopic::Access);
    store.transaction(with_room_pushes(vec![change], site, &BTreeSet::from([colleague]))).await?;
    Ok(room)
}
