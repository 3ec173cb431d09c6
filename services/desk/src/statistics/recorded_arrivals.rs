//! Returns recorded conversations, for simulating them under other rules.

use super::{RECORDS_PER_PAGE, StatisticsService};
use frontdesk_core::ids::SiteId;
use frontdesk_core::queue::routes::{self, VisitContext};
use frontdesk_core::statistics::{ConversationRecord, Episode, EpisodeStart};
use frontdesk_proto::convert::conversation_record_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{
    ApiError, ConversationPageStart, RecordedConversationsPage, SiteConfig,
    convert::agent_account_to_proto,
};

impl StatisticsService {
    pub(super) async fn read_page_of_recorded_conversations(
        &self,
        site: &SiteId,
        request: &v1::ListRecordedArrivalsRequest,
        page_start: Option<ConversationPageStart>,
    ) -> Result<RecordedConversationsPage, ApiError> {
        let (from, to) =
            self.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
        let config = self.load_site_config(site).await?;
        let page_start =
            page_start.unwrap_or(ConversationPageStart { changed_since: from, after_id: None });
        let mut records_page =
            self.sessions.list_statistics_records(site, page_start, RECORDS_PER_PAGE).await?;
        for record in &mut records_page.records {
            record.episodes.retain(|episode| episode.start == EpisodeStart::Live);
            record.episodes.iter_mut().for_each(Episode::keep_only_live_part);
        }
        let began_in_period = |episode: &Episode| from <= episode.began_at && episode.began_at < to;
        let conversations = records_page.records.iter().filter_map(|record| {
            let first_episode = record.episodes.iter().find(|episode| began_in_period(episode))?;
            Some(conversation_record_to_proto(
                record,
                current_rules_choose_same_queue(&config, record, first_episode),
                began_in_period,
            ))
        });
        let conversations = conversations.collect();
        let accounts = match records_page.next_page {
            Some(_) => Vec::new(),
            None => self.desk.list_accounts(site).await?,
        };
        let agents = accounts.iter().map(agent_account_to_proto).collect();
        let page = v1::RecordedArrivalsPage { conversations, agents };
        Ok(RecordedConversationsPage { page, next_page: records_page.next_page })
    }
}

/// Whether the current rules would have chosen the recorded queue.
fn current_rules_choose_same_queue(
    site: &SiteConfig,
    record: &ConversationRecord,
    first_episode: &Episode,
) -> bool {
    let facts = &record.routing_facts;
    let visit = VisitContext {
        page: &facts.page,
        language: &record.language,
        attributes: &facts.attributes,
        text: &facts.first_message,
        channel: &record.channel,
        now: first_episode.began_at,
        calendars: &site.calendars,
    };
    let chosen = routes::choose_route(&site.routes, &visit).route.map(|route| &route.queue);
    first_episode.queue == *chosen.unwrap_or(&site.default_queue)
}
