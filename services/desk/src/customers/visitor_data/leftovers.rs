//! Names the places that an export or an erasure does not cover. A search that fails must not
//! prevent either of them, so its place is named as a whole.

use super::selection::CustomerSelection;
use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use frontdesk_conversation::LinkKind;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::conversations::search::{IndexQuery, SearchFilter};
use frontdesk_desk_store::desk::{MAX_FOUND_TEXTS, TextPlace};
use frontdesk_proto::v1::Leftover;
use frontdesk_rpc::is_format_active;
use std::collections::BTreeSet;

const MAX_NAMES_OF_PLACE: usize = 20;
/// Each word is compared with every text of the site.
const MAX_SEARCHED_WORDS: usize = 20;
/// The newest conversations add their references and their first words.
const SEARCHED_CONVERSATIONS: usize = 10;
/// Shorter ones would match almost any text.
const MIN_WORD_BYTES: usize = 3;
const MIN_QUOTE_BYTES: usize = 20;
const MAX_QUOTE_BYTES: usize = 60;

/// The names of the matches in one place. An empty name says that there may be more.
type FoundNames = BTreeSet<String>;

impl VisitorDataService {
    /// Fails with `NotFound` only if not even a leftover mentions the customer.
    pub(super) async fn select_customer(
        &self,
        site: &SiteId,
        customer_id: &str,
        included_ids: &[String],
    ) -> Result<CustomerSelection, DeskError> {
        let mut selection =
            self.select_records_and_conversations(site, customer_id, included_ids).await?;
        selection.leftovers = self.find_leftovers(site, &selection).await;

        let is_mentioned = selection.leftovers.iter().any(|leftover| !leftover.name.is_empty());
        if selection.records().is_empty() && selection.related.is_empty() && !is_mentioned {
            return Err(DeskError::NotFound("customer"));
        }
        Ok(selection)
    }

    async fn find_leftovers(&self, site: &SiteId, selection: &CustomerSelection) -> Vec<Leftover> {
        let mut places =
            vec![("conversation", self.search_other_conversations(site, selection).await)];
        let words = list_searched_words(selection);
        let links = selection.links();
        for place in self.catalog.text_places() {
            places.push((place.name, self.search_place(site, place, &words, &links).await));
        }
        places.push(("forward", Ok(list_forwarded_references(selection))));
        if selection.has_more_related {
            places.push(("customer", Ok([String::new()].into())));
        }

        let mut leftovers = Vec::new();
        for (place, found) in places {
            let mut names = found.unwrap_or_else(|error| {
                tracing::debug!(place, %error, "failed to search a place, naming it as a whole");
                [String::new()].into()
            });
            names.extend((names.len() > MAX_NAMES_OF_PLACE).then(String::new));
            let listed = names.into_iter().take(MAX_NAMES_OF_PLACE);
            leftovers.extend(listed.map(|name| Leftover { place: place.into(), name }));
        }
        leftovers
    }

    async fn search_place(
        &self,
        site: &SiteId,
        place: TextPlace,
        words: &BTreeSet<String>,
        links: &BTreeSet<String>,
    ) -> Result<FoundNames, DeskError> {
        let found = self.desk.store.search_text_place(site, place, words).await?;
        let more = (found.len() == MAX_FOUND_TEXTS as usize).then(String::new);
        let left = found.into_iter().filter(|text| text.sources.is_disjoint(links));
        Ok(left.map(|text| text.name).chain(more).collect())
    }

    /// Finds the customer as a recipient of copies, or in the messages and notes of other people.
    async fn search_other_conversations(
        &self,
        site: &SiteId,
        selection: &CustomerSelection,
    ) -> Result<FoundNames, DeskError> {
        let index = self.desk.store.search_index();
        let mut names = FoundNames::new();
        let mut others = BTreeSet::new();
        let filters = list_names_and_addresses(selection).into_iter();
        let filters = filters.map(|text| SearchFilter { text, ..Default::default() });
        let queries = Vec::from_iter(filters.map(|filter| IndexQuery::from_filter(site, &filter)));

        if let Some(search) = self.search.get()
            && is_format_active(DataFormat::SECOND)
        {
            let found = search.find_unsaved_matches(queries.clone(), MAX_FOUND_TEXTS).await;
            let is_complete = found.as_ref().is_ok_and(|all| all.len() < MAX_FOUND_TEXTS as usize);
            names.extend((!is_complete).then(String::new));
            others.extend(found.unwrap_or_default().into_iter().map(|found| found.conversation));
        }
        for query in &queries {
            let found = index.find_index_matches(query, MAX_FOUND_TEXTS).await?;
            names.extend((found.len() == MAX_FOUND_TEXTS as usize).then(String::new));
            others.extend(found.into_iter().map(|found| found.conversation));
        }

        others.retain(|id| !selection.conversations.contains_key(id));
        for id in others {
            let Some(other) = self.find_summary(id).await? else { continue };
            let visitor = VisitorId::from_uuid(other.visitor.id);
            // A side conversation is erased with its parent.
            let is_covered = other
                .parent_id()
                .is_some_and(|parent| selection.conversations.contains_key(&parent));
            if !other.erased
                && !is_covered
                && !selection.related.iter().any(|r| r.visitors.contains(&visitor))
            {
                names.insert(other.reference.to_string());
            }
            if names.len() > MAX_NAMES_OF_PLACE {
                break;
            }
        }
        Ok(names)
    }
}

/// An export leaves out their side conversations, and no erasure reaches the recipient's mailbox.
fn list_forwarded_references(selection: &CustomerSelection) -> FoundNames {
    let all = selection.conversations.values();
    all.filter(|one| one.links().iter().any(|link| link.kind == LinkKind::ForwardedIn))
        .map(|one| one.reference.to_string())
        .collect()
}

fn list_names_and_addresses(selection: &CustomerSelection) -> Vec<String> {
    let names = BTreeSet::from_iter(selection.records().into_iter().map(|record| &record.name));
    let all = selection.addresses.iter().chain(names).filter(|word| word.len() >= MIN_WORD_BYTES);
    all.take(MAX_SEARCHED_WORDS).cloned().collect()
}

fn list_searched_words(selection: &CustomerSelection) -> BTreeSet<String> {
    let mut words = BTreeSet::from_iter(list_names_and_addresses(selection));
    let surname = selection.named.as_ref().and_then(|record| record.name.rsplit(' ').next());
    words.extend(surname.filter(|name| name.len() > MIN_WORD_BYTES).map(str::to_owned));

    for summary in selection.conversations.values().rev().take(SEARCHED_CONVERSATIONS) {
        words.insert(summary.reference.to_string());
        // The workspace proposes a question as the title of a new article.
        if summary.preview.len() >= MIN_QUOTE_BYTES {
            words
                .insert(Shortened::to_bytes(&summary.preview, MAX_QUOTE_BYTES).sample().to_owned());
        }
    }
    words
}
