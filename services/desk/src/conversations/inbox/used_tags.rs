//! Finds the tags that a team uses, so that pages can suggest them. The rows of the lists have only
//! digests of tags, so each name comes from a conversation that the caller may list.

use super::lists::{MAX_PAGE_SIZE, load_summaries};
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::conversations::inbox::{InboxReader, ListAudience, ListTerm};
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const SAMPLED_CONVERSATIONS: usize = 20_000;
const SUGGESTED_TAGS: usize = 500;

struct TagUse {
    count: u32,
    example: ConversationId,
}

pub(super) async fn list_tags(
    call: ApiCall,
    _: v1::ListTagsRequest,
) -> Result<v1::ListTagsResponse, DeskError> {
    let select = sql!(
        "SELECT conversation, terms, phase = 'assigned' FROM inbox WHERE site = $1
        ORDER BY changed_at DESC LIMIT {SAMPLED_CONVERSATIONS}",
        call.site()
    );
    let read = |row: &mut Row| Ok((row.read()?, row.read_json()?, row.read()?));
    let mut rows: Vec<(ConversationId, Vec<ListTerm>, bool)> =
        call.desk.store.fetch_all(select.long_read(), read).await?;
    // A colleague's live chat is private, so it is an example only if there is no other.
    rows.sort_by_key(|(_, _, is_private)| *is_private);

    let reader = InboxReader::of_caller(&call.caller);
    let needed_terms = reader.as_ref().and_then(|reader| match reader.required_term() {
        Some(own) => Some(vec![own]),
        None => reader.queue_terms(),
    });
    let mut uses = BTreeMap::<ListTerm, TagUse>::new();
    for (example, terms, _) in rows {
        if needed_terms.as_ref().is_none_or(|needed| needed.iter().any(|term| terms.contains(term)))
        {
            for term in terms.into_iter().filter(|term| term.is_of_tag()) {
                uses.entry(term).or_insert(TagUse { count: 0, example }).count += 1;
            }
        }
    }

    let mut uses = Vec::from_iter(uses.into_values());
    uses.sort_by_key(|tag| Reverse(tag.count));
    let most_used = Shortened::to_items(uses, SUGGESTED_TAGS).sample();
    let examples = Vec::from_iter(BTreeSet::from_iter(most_used.iter().map(|tag| tag.example)));

    let mut tags = BTreeSet::new();
    for ids in examples.chunks(MAX_PAGE_SIZE as usize) {
        for summary in load_summaries(&call, call.site(), ids.to_vec()).await? {
            let audience = ListAudience::of_summary(&summary);
            if !summary.erased && reader.as_ref().is_none_or(|reader| reader.may_list(&audience)) {
                tags.extend(summary.tags.iter().map(|tag| tag.to_string()));
            }
        }
    }
    Ok(v1::ListTagsResponse { tags: Vec::from_iter(tags) })
}
