//! Renames and merges tags. A tag exists only in its conversations, so each of them gets an event.
//! Reports keep the past under the old name, so the rename is also stored for them.

use super::lists::{MAX_PAGE_SIZE, load_summaries, open_list};
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::feature_revisions::raise_views_revision;
use crate::sites::configuration::SiteDocuments;
use frontdesk_conversation::content::text::normalize_tag;
use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::size_limits;
use frontdesk_desk_core::reports::statistics::TagRename;
use frontdesk_desk_rpc::list_requests::{format_list_token, parse_list_token};
use frontdesk_desk_store::desk::{FeatureTables, Row, as_json};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1::{self, ListConversationsRequest};
use frontdesk_rpc::ApiError;
use futures::future::try_join_all;
use uuid::Uuid;

const CHANGES_AT_ONCE: usize = 16;

pub(crate) const FEATURE: Feature<SiteDocuments> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers<SiteDocuments>) {
    handlers.add(rename_tag);
}

async fn rename_tag(
    CallTo { call, feature: documents }: CallTo<SiteDocuments>,
    request: v1::RenameTagRequest,
) -> Result<v1::RenameTagResponse, DeskError> {
    let v1::RenameTagRequest { tag, new_tag, page_token } = request;
    for (field, value) in [("tag", &tag), ("new_tag", &new_tag)] {
        size_limits::TAG.check_text(field, value)?;
        if value.trim().is_empty() {
            return Err(ApiError::invalid_field(field, "is empty").into());
        }
    }

    let tag = normalize_tag(&tag);
    let new_tag = normalize_tag(&new_tag);
    if tag == new_tag {
        return Ok(v1::RenameTagResponse::default());
    }

    // The rules come first, so that they stop adding the old tag.
    let mut response = v1::RenameTagResponse::default();
    let is_first_page = page_token.is_empty();
    if is_first_page {
        let may_configure = call.caller.role == UserRole::Administrator && !call.caller.is_bot;
        let author = may_configure.then(|| call.author.clone());
        response.skipped_rules =
            documents.rename_tag_in_rules(call.site(), &tag, &new_tag, author).await?;
    }

    let query =
        ListConversationsRequest { tags: vec![tag.clone()], page_token, ..Default::default() };
    let list = open_list(&call, &query).await?;
    let page = list.find_page(parse_list_token(&query)?, MAX_PAGE_SIZE, None).await?;
    let ids = page.rows.iter().map(|(_, id)| *id).collect();
    let mut tagged = load_summaries(&call, call.site(), ids).await?;
    // A row has only a hash of the tag, and may be outdated.
    tagged.retain(|summary| summary.tags.iter().any(|own| **own == *tag));

    // This comes before the last events, because a repeated call would find no conversation left.
    let is_unused = is_first_page && tagged.is_empty();
    if page.next_page.is_none() && !is_unused {
        let rename = TagRename::from_names(&tag, &new_tag, call.author.at);
        call.desk.store.insert_tag_rename(call.site(), rename).await?;
    }

    for some in tagged.chunks(CHANGES_AT_ONCE) {
        let changes = some.iter().map(|summary| replace_tag(&call, summary.id, &tag, &new_tag));
        let results = try_join_all(changes).await?;
        for (summary, is_changed) in some.iter().zip(results) {
            match is_changed {
                true => response.changed_count += 1,
                false => response.skipped_references.push(summary.reference.to_string()),
            }
        }
    }

    if page.next_page.is_none() {
        rename_tag_in_views(&call, &tag, &new_tag).await?;
    }
    let next_page_token = page.next_page.map(|last| format_list_token(&query, last));
    Ok(v1::RenameTagResponse { next_page_token: next_page_token.unwrap_or_default(), ..response })
}

/// False if the conversation takes no more events.
async fn replace_tag(
    call: &ApiCall,
    conversation: ConversationId,
    old: &str,
    new: &str,
) -> Result<bool, ApiError> {
    let origin = Origin::Client(call.caller.clone());
    let command = Command::ChangeTags { add: vec![new.into()], remove: vec![old.into()] };
    match call.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await {
        Err(ApiError::NotFound(_) | ApiError::InvalidState(_)) => Ok(false),
        result => result.map(|_| true),
    }
}

async fn rename_tag_in_views(call: &ApiCall, old: &str, new: &str) -> Result<(), DeskError> {
    let site = call.site();
    let select =
        sql!("SELECT id, query FROM saved_views WHERE site = $1 AND query LIKE '%tags%'", site);
    let read = |row: &mut Row| Ok((row.read()?, row.read_json()?));
    let views: Vec<(Uuid, ListConversationsRequest)> =
        call.desk.store.fetch_all(select, read).await?;

    let mut updates = Vec::new();
    for (id, mut query) in views {
        if query.tags.iter().any(|tag| normalize_tag(tag) == old) {
            query.tags.retain(|tag| ![old, new].contains(&normalize_tag(tag).as_str()));
            query.tags.push(new.to_owned());
            updates.push(sql!(
                "UPDATE saved_views SET query = $3 WHERE site = $1 AND id = $2",
                site,
                id,
                as_json(&query)
            ));
        }
    }

    if !updates.is_empty() {
        updates.push(raise_views_revision(site));
        call.desk.store.transaction(updates).await?;
    }
    Ok(())
}
