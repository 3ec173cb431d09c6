//! Runs a query on the index, and reads the conversations that it finds.

use crate::CourierContext;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation_proto::{
    customer_address_to_proto, event_from_proto, participant_to_proto,
    summary_to_conversation_state,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Audience, ParticipantKind, Principal};
use frontdesk_desk_core::conversations::search::{
    ExcerptFinder, ExcerptPart, IndexMatch, IndexPosition, IndexQuery, SearchFilter,
    name_matches_query, searchable_text,
};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use futures::future::try_join_all;
use std::cmp::Reverse;

/// More would fill the journal's queue for long queries.
const READS_AT_ONCE: usize = 8;
/// An excerpt comes from the first 400 events.
const MAX_EXCERPT_PAGES: usize = 2;
/// The index finds most customers with a common name by itself.
const MAX_NAMED_VISITORS: u32 = 50;

pub(super) struct FoundPage {
    pub(super) summaries: Vec<ConversationSummary>,
    /// `None` after the last page.
    pub(super) next_page: Option<IndexPosition>,
}

impl FoundPage {
    pub(super) fn page_token(&self) -> String {
        self.next_page.map(|position| position.0.to_string()).unwrap_or_default()
    }
}

/// Reads with the rights of `reader`.
pub(super) struct HitReader<'r> {
    context: &'r CourierContext,
    reader: &'r Principal,
}

impl<'r> HitReader<'r> {
    pub(super) fn new(context: &'r CourierContext, reader: &'r Principal) -> Self {
        Self { context, reader }
    }

    /// Gives each visitor the name of their record, unless it may be hidden from the reader.
    pub(super) async fn apply_visible_names(
        &self,
        summaries: &mut [ConversationSummary],
    ) -> Result<(), ApiError> {
        let is_limited = self.reader.is_limited();
        let naming =
            self.context.store.apply_customer_names(&self.reader.site, summaries, is_limited);
        Ok(naming.await?)
    }

    /// The index has the names that conversations brought. This query finds them by the name in the
    /// customer's record, which the staff may have corrected. It must not reveal a hidden record.
    pub(super) async fn build_query_by_record_name(
        &self,
        filter: &SearchFilter,
    ) -> Result<Option<IndexQuery>, ApiError> {
        let mut rest = filter.clone();
        let name =
            std::mem::take(if filter.name.is_empty() { &mut rest.text } else { &mut rest.name });
        if name.trim().is_empty() || filter.customer.is_some() || self.reader.is_limited() {
            return Ok(None);
        }

        let site = &self.reader.site;
        let mut records =
            self.context.store.list_customers(site, &name, None, MAX_NAMED_VISITORS).await?;
        records.retain(|record| name_matches_query(&record.name, &name));
        let visitors = records.into_iter().flat_map(|record| record.visitors);
        let visitors = Vec::from_iter(visitors.take(MAX_NAMED_VISITORS as usize));

        let no_addresses: [&str; 0] = [];
        let query = IndexQuery::from_filter(site, &rest).of_person(&visitors, &no_addresses);
        Ok((!visitors.is_empty()).then_some(query))
    }

    /// A hit is among `matches` already, or matches at least one of the queries in the index.
    pub(super) async fn find_page(
        &self,
        queries: &[IndexQuery],
        mut matches: Vec<IndexMatch>,
        limit: u32,
    ) -> Result<FoundPage, ApiError> {
        for query in queries {
            let index = self.context.store.search_index();
            matches.extend(index.find_index_matches(query, limit + 1).await?);
        }
        matches.sort_by_key(|found| Reverse((found.position, found.conversation)));
        matches.dedup_by_key(|found| found.conversation);

        let has_more = matches.len() > limit as usize;
        matches.truncate(limit as usize);
        let mut summaries = Vec::new();
        for matches in matches.chunks(READS_AT_ONCE) {
            let reads = matches.iter().map(|found| self.read_summary(found.conversation));
            summaries.extend(try_join_all(reads).await?.into_iter().flatten());
        }
        let next_page = matches.last().filter(|_| has_more).map(|found| found.position);
        Ok(FoundPage { summaries, next_page })
    }

    /// `None` if the conversation is erased, or if the reader may not read it. The index may be
    /// behind, so the owner has the last word.
    async fn read_summary(
        &self,
        conversation: ConversationId,
    ) -> Result<Option<ConversationSummary>, ApiError> {
        match self
            .context
            .sessions
            .read_conversation_summary(conversation, self.reader.into())
            .await
        {
            Ok(summary) => Ok(Some(summary).filter(|summary| !summary.erased)),
            Err(ApiError::NotFound(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn build_hits(
        &self,
        summaries: &[ConversationSummary],
        searched_text: &str,
    ) -> Result<Vec<v1::SearchHit>, ApiError> {
        let mut hits = Vec::new();
        for summaries in summaries.chunks(READS_AT_ONCE) {
            let builds = summaries.iter().map(|summary| self.build_hit(summary, searched_text));
            hits.extend(try_join_all(builds).await?);
        }
        Ok(hits)
    }

    async fn build_hit(
        &self,
        summary: &ConversationSummary,
        searched_text: &str,
    ) -> Result<v1::SearchHit, ApiError> {
        let mut finder = ExcerptFinder::new(searched_text);
        self.find_excerpt(summary.id, &mut finder).await?;
        let excerpt = finder.into_excerpt(&summary.preview).into_iter();
        let brief_summary = summary.clone().without_attributes();
        Ok(v1::SearchHit {
            conversation: Some(summary_to_conversation_state(&brief_summary, Audience::Internal)),
            last_agent: summary.last_agent.as_ref().map(participant_to_proto),
            excerpt: excerpt
                .map(|ExcerptPart { text, is_match }| v1::ExcerptPart { text, is_match })
                .collect(),
            addresses: summary.addresses.iter().map(customer_address_to_proto).collect(),
            unverified: false,
        })
    }

    async fn find_excerpt(
        &self,
        conversation: ConversationId,
        finder: &mut ExcerptFinder,
    ) -> Result<(), ApiError> {
        let mut next_page = Some(Seq::ZERO);
        for _ in 0..MAX_EXCERPT_PAGES {
            let Some(after) = next_page.filter(|_| !finder.has_best_excerpt()) else { break };
            let sessions = &self.context.sessions;
            let page = sessions
                .scan_event_page(
                    conversation,
                    Audience::Internal,
                    after,
                    SystemRight::CheckedCaller,
                )
                .await?;
            for event in page.events.into_iter().flat_map(|e| event_from_proto(e, Seq::ZERO)) {
                if let Some(text) = searchable_text(&event)
                    && !finder.has_best_excerpt()
                {
                    match event.by.kind {
                        ParticipantKind::Visitor => finder.consider_text(text),
                        _ => finder.consider_text(&markdown_to_text(text)),
                    }
                    if let Some(email) = event.body.email_facts() {
                        finder.consider_text(&email.subject);
                        finder.consider_text(&email.folded_text);
                    }
                }
            }
            next_page = page.next_page;
        }
        Ok(())
    }
}
