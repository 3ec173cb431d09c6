//! Team rooms and direct messages.
//!
//! A room looks like a conversation, but lists, search, reports and webhooks all follow the
//! journal, and each of them would need a filter to keep the team's talk out. Rooms must therefore
//! stay out of the journal. They are tables of the desk, and one query decides who sees a room.
//!
//! Each change raises a revision of the site, which the change feed announces. A gateway then reads
//! the heads of the team rooms, and the accounts that the change concerns in person
//! (`services/gateway/src/live/team_rooms.rs`).
//! Only the workspaces of those accounts load their rooms again, and the others count unread
//! messages from the pushed heads. A push to a device waits for 5 s in the desk's memory, so a
//! restart may lose it.

mod access;
pub(crate) mod access_kind;
mod store;
#[cfg(test)]
mod tests;

use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use crate::shared::validate::normalize_name;
use access::{find_team_room, find_visible_room};
use frontdesk_conversation::tickets::ConversationReference;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::{rejection, size_limits};
use frontdesk_desk_rpc::staff_pushes::StaffAlert;
use frontdesk_desk_store::desk::{
    CustomerExport, DeskStoreError, FeatureTables, PersonalData, Row, StoreResult, as_json,
};
use frontdesk_desk_store::{searched_texts, sql};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{self, Room};
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use store::{erase_messages, export_messages, with_room_pushes};
use uuid::Uuid;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("rooms")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[
    PersonalData::Erased {
        tables: &["room_messages"],
        export: CustomerExport::With(|database, customer| {
            Box::pin(export_messages(database.into(), customer))
        }),
        erase: |database, erasure| Box::pin(erase_messages(database.into(), erasure)),
    },
    searched_texts!(
        "room",
        "SELECT name, body, NULL::uuid, links FROM room_messages m JOIN rooms r ON r.id = m.room
        WHERE m.site = $1 AND name IS NOT NULL
        UNION ALL SELECT name, name, NULL, '[]' FROM rooms WHERE site = $1 AND name IS NOT NULL"
    ),
    // A search would let an administrator test them for any word.
    searched_texts!(
        "direct_messages",
        "SELECT '', NULL::text, NULL::uuid, '[]' FROM rooms
        WHERE site = $1 AND name IS NULL AND last_seq > 0"
    ),
];

const MAX_TEAM_ROOMS: u32 = 50;
const PAGE_SIZE: usize = 100;
const PUSH_DELAY: Duration = Duration::from_secs(5);

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(list_rooms);
    handlers.add(ensure_room);
    handlers.add(rename_room);
    handlers.add(delete_room);
    handlers.add(access::list_room_members);
    handlers.add(access::set_room_member);
    handlers.add(read_room);
    handlers.add_idempotent(post_to_room);
    handlers.add(delete_room_message);
}

async fn list_rooms(
    call: ApiCall,
    _: v1::ListRoomsRequest,
) -> Result<v1::ListRoomsResponse, DeskError> {
    let rooms = call.desk.store.list_rooms(call.site(), call.author.id, None).await?;
    Ok(v1::ListRoomsResponse { rooms })
}

async fn ensure_room(call: ApiCall, request: v1::EnsureRoomRequest) -> Result<Room, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let me = call.author.id;
    let insert = if let Some(other) = parse_optional("colleague_id", &request.colleague_id)? {
        let account = store.find_account(site, other).await?;
        if other == me || account.is_none_or(|account| account.profile.bot) {
            return Err(DeskError::NotFound("colleague"));
        }
        sql!(
            "INSERT INTO rooms (site, id, first_member, second_member) VALUES ($1, $2, $3, $4)
            ON CONFLICT (site, first_member, second_member) DO UPDATE SET site = $1 RETURNING id",
            site,
            Uuid::now_v7(),
            me.min(other),
            me.max(other)
        )
    } else {
        let name = normalize_name(&request.name)?;
        // The answer would tell whether a hidden room has this name.
        if call.caller.role == UserRole::RestrictedAgent {
            return Err(DeskError::Forbidden(
                "a restricted agent cannot create a team room".into(),
            ));
        }
        sql!(
            "INSERT INTO rooms (site, id, name) SELECT $1::text, $2::uuid, $3::text
            WHERE {MAX_TEAM_ROOMS} > (SELECT count(*) FROM rooms WHERE site = $1 AND name <> $3)
            ON CONFLICT (site, name) DO UPDATE SET site = $1 RETURNING id",
            site,
            Uuid::now_v7(),
            name
        )
    };

    let full =
        || ApiError::InvalidState(format!("{MAX_TEAM_ROOMS} rooms {}", rejection::TOO_MANY_EXIST));
    let statements = with_room_pushes(vec![insert], site, &BTreeSet::from([me]));
    let mut rows = store.transaction(statements).await?;
    let id: Uuid = rows.pop().ok_or_else(full)?.read()?;
    Ok(find_visible_room(&call, &id.to_string()).await?.1)
}

async fn rename_room(call: ApiCall, request: v1::RenameRoomRequest) -> Result<Room, DeskError> {
    let site = call.site();
    let (id, room) = find_team_room(&call, &request.room_id).await?;
    let name = normalize_name(&request.name)?;
    check_expected_version(&request.expected_name, &room.name, &name)?;

    let rename = sql!("UPDATE rooms SET name = $3 WHERE site = $1 AND id = $2", site, id, name);
    let statements = vec![rename.or_taken("the name of the room")];
    call.desk.store.transaction(with_room_pushes(statements, site, &BTreeSet::new())).await?;
    Ok(Room { name, ..room })
}

async fn delete_room(call: ApiCall, request: v1::DeleteRoomRequest) -> Result<Room, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let (id, room) = find_team_room(&call, &request.room_id).await?;
    let select = sql!("SELECT id FROM room_messages WHERE room = $1 LIMIT 500", id);
    store.erase_room_messages(site, select).await?;
    let delete = sql!("DELETE FROM rooms WHERE site = $1 AND id = $2", site, id);
    store.transaction(with_room_pushes(vec![delete], site, &BTreeSet::new())).await?;
    Ok(room)
}

async fn read_room(
    call: ApiCall,
    request: v1::ReadRoomRequest,
) -> Result<v1::ReadRoomResponse, DeskError> {
    let (id, room) = find_visible_room(&call, &request.room_id).await?;
    let last_seq = request.before_seq.checked_sub(1).unwrap_or(u32::MAX).min(room.last_seq);
    let select = sql!(
        "SELECT seq, author, author_name, sent_at, body, addressees LIKE $3
        FROM room_messages WHERE room = $1 AND seq <= $2 ORDER BY seq DESC LIMIT {PAGE_SIZE}",
        id,
        last_seq,
        format!("%{}%", call.author.id)
    );

    let messages = call.desk.store.fetch_all(select, read_room_message).await?;
    if request.mark_read && room.unread_count > 0 {
        let mark = sql!(
            "INSERT INTO room_reads (room, account, read_seq) VALUES ($1, $2, $3)
            ON CONFLICT (room, account) DO UPDATE SET read_seq = greatest(room_reads.read_seq, $3)",
            id,
            call.author.id,
            last_seq
        );
        call.desk.store.execute(mark).await?;
    }
    Ok(v1::ReadRoomResponse { messages })
}

fn read_room_message(row: &mut Row) -> StoreResult<v1::RoomMessage> {
    let seq = row.read()?;
    let id = row.read::<Uuid>()?.to_string();
    let name = row.read()?;
    let author = Some(v1::Participant { kind: v1::ParticipantKind::Agent.into(), id, name });
    let sent_at = Some(timestamp_to_proto(row.read()?));
    Ok(v1::RoomMessage { seq, author, sent_at, text: row.read()?, addresses_caller: row.read()? })
}

async fn post_to_room(call: ApiCall, request: v1::PostToRoomRequest) -> Result<Room, DeskError> {
    let (id, room) = find_visible_room(&call, &request.room_id).await?;
    let text = Arc::<str>::from(request.text.trim());
    size_limits::ROOM_TEXT.check_text("text", &text)?;
    if text.is_empty() || text.contains('\0') {
        return Err(ApiError::invalid_field("text", "is empty or contains NUL").into());
    }
    size_limits::MENTIONS.check_size("mention_agent_ids", request.mention_agent_ids.len())?;

    let addressees: BTreeSet<AgentId> = match room.colleague_id.as_str() {
        "" => request.mention_agent_ids.iter().map(|id| id.parse()).collect::<Result<_, _>>()?,
        colleague => BTreeSet::from([colleague.parse()?]),
    };
    let stored = store_room_message(&call, id, &request, &text, &addressees).await;
    if matches!(stored, Err(DeskStoreError::Taken(_))) {
        return Ok(room);
    }

    let last_seq = stored?;
    frontdesk_runtime::tasks::spawn("desk.room_push", async move {
        tokio::time::sleep(PUSH_DELAY).await;
        for agent in addressees {
            if let Err(error) = push_if_unread(&call, agent, id, last_seq).await {
                tracing::debug!(%error, "failed to push a room's message, it stays unread");
            }
        }
    });
    Ok(Room { last_seq, ..room })
}

/// Returns the message's seq. A repetition fails with `Taken`.
async fn store_room_message(
    call: &ApiCall,
    room: Uuid,
    request: &v1::PostToRoomRequest,
    text: &str,
    addressees: &BTreeSet<AgentId>,
) -> StoreResult<u32> {
    let words = request.text.split(|c: char| !c.is_ascii_hexdigit() && c != '-');
    let ids = words.flat_map(Uuid::try_parse).map(|id| id.to_string());
    let references = ConversationReference::find_in_text(text).map(|found| found.to_string());
    let links = Vec::from_iter(ids.chain(references));

    let count =
        sql!("UPDATE rooms SET last_seq = last_seq + 1 WHERE id = $1 RETURNING last_seq", room);
    let insert = sql!(
        "INSERT INTO room_messages
            (site, room, seq, id, author, author_name, sent_at, addressees, links, body)
        SELECT site, id, last_seq, $2::bytea, $3::uuid, $4::text, $5::bigint, $6::text, $7::text,
            $8::text FROM rooms WHERE id = $1",
        room,
        call.random_bytes,
        call.author.id,
        call.author.name,
        call.author.at,
        as_json(addressees),
        as_json(&links),
        text
    );

    let concerned = addressees.iter().copied().chain([call.author.id]).collect();
    let all = with_room_pushes(vec![count, insert], call.site(), &concerned);
    call.desk.store.transaction(all).await?.pop().ok_or(DeskStoreError::Missing("room"))?.read()
}

/// Only the last message of a quick series is pushed.
async fn push_if_unread(
    call: &ApiCall,
    agent: AgentId,
    id: Uuid,
    seq: u32,
) -> Result<(), DeskError> {
    let room = call.desk.store.list_rooms(call.site(), agent, Some(id)).await?.pop();
    let Some(room) = room.filter(|room| room.alert_seq == seq) else { return Ok(()) };

    let occasion = if room.colleague_id.is_empty() { "roomMention" } else { "directMessage" };
    let href = format!("#/rooms/{id}");
    let alert =
        StaffAlert { topic: room.room_id, occasion: occasion.into(), href, name: room.name };
    Ok(call.courier.pushes.push_staff_alert(call.site(), agent, alert).await?)
}

async fn delete_room_message(
    call: ApiCall,
    request: v1::DeleteRoomMessageRequest,
) -> Result<Room, DeskError> {
    let (id, room) = find_visible_room(&call, &request.room_id).await?;
    let select = sql!(
        "SELECT id FROM room_messages WHERE room = $1 AND seq = $2 AND (author = $3 OR $4)",
        id,
        request.seq,
        call.author.id,
        call.caller.role.may_supervise() && room.colleague_id.is_empty()
    );
    call.desk.store.erase_room_messages(call.site(), select).await?;
    Ok(room)
}
