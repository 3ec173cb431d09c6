//! Reads the live chats of a period, and compares them with a simulation. It changes nothing.

use super::report::saturate_to_u32;
use super::service::StatisticsService;
use crate::shared::api::CallTo;
use crate::shared::error::DeskError;
use crate::sites::configuration::api::invalid_document_error;
use crate::{ConfigPreview, preview_config};
use frontdesk_conversation_rpc::api::sessions::ConversationPageStart;
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::time::{Millis, TimeRange};
use frontdesk_desk_core::reports::planning::scenario::{
    ReplayScenario, RoutedEpisodes, TeamResult,
};
use frontdesk_desk_core::reports::planning::simulator::QueueResult;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::collections::{BTreeMap, BTreeSet};

const RECORDS_PER_PAGE: u32 = 500;
/// Each takes about 2 KB of memory until the answer is ready.
const MAX_REPLAYED_CHATS: usize = 100_000;
/// 366 days, and an hour for a change of the clocks.
const MAX_REPLAYED_TIME: Millis = Millis::from_mins((366 * 24 + 1) * 60);
const MAX_NEW_AGENTS: usize = 500;
const MAX_SIMULATED_CAPACITY: u32 = 100;

pub(super) async fn replay_chats(
    call: CallTo<StatisticsService>,
    request: v1::ReplayChatsRequest,
) -> Result<v1::ReplayChatsResponse, DeskError> {
    let (from, to) =
        call.feature.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
    // Open chats count as ended at the end of the period.
    let to = to.min(call.feature.clock.now());
    if to.since(from) > MAX_REPLAYED_TIME {
        return Err(ApiError::invalid_field("from", "is more than 366 days before the end").into());
    }

    let site = call.desk.load_site_config(call.site()).await?;
    let accounts = call.desk.list_accounts(call.site()).await?;
    let scenario = build_scenario(&request, (from, to), &site, &accounts)?;
    let mut episodes = RoutedEpisodes::new();
    let mut next_page = Some(ConversationPageStart { changed_since: from, after_id: None });
    while let Some(start) = next_page {
        let page = call
            .sessions
            .list_statistics_records(call.site(), start, RECORDS_PER_PAGE, false)
            .await?;
        for record in page.records {
            let id = record.conversation;
            let mut routed = scenario.route_episodes(record, &site);
            if !routed.is_empty() {
                routed.shrink_to_fit();
                episodes.insert(id, routed);
            }
        }

        if episodes.len() > MAX_REPLAYED_CHATS {
            let reason = "the period has more than 100,000 live chats: choose a shorter one";
            return Err(ApiError::InvalidArgument(reason.into()).into());
        }
        next_page = page.next_page;
    }

    Ok(spawn_blocking(move || build_comparison(&scenario, &episodes)).await?)
}

fn build_scenario(
    request: &v1::ReplayChatsRequest,
    period: TimeRange,
    site: &SiteConfig,
    accounts: &[AgentAccount],
) -> Result<ReplayScenario, ApiError> {
    let preview = match request.document.as_str() {
        "" => ConfigPreview {
            site: site.clone(),
            existing_accounts: accounts.to_vec(),
            new_accounts: Vec::new(),
        },
        document => preview_config(document, &site.id, accounts).map_err(invalid_document_error)?,
    };

    if preview.new_accounts.len() + request.extra_agents as usize > MAX_NEW_AGENTS {
        return Err(ApiError::invalid_field("extra_agents", "are at most 500, with new accounts"));
    }
    if request.capacity > MAX_SIMULATED_CAPACITY {
        return Err(ApiError::invalid_field("capacity", "must be at most 100"));
    }

    let disabled = preview.existing_accounts.iter().filter(|account| account.disabled);
    let mut absent_agents = BTreeSet::from_iter(disabled.map(|account| account.id));
    for id in &request.absent_agent_ids {
        absent_agents.insert(id.parse::<AgentId>()?);
    }

    let people = accounts.iter().filter(|account| !account.profile.bot);
    let mut capacities = Vec::from_iter(people.map(|account| account.profile.capacity));
    capacities.sort_unstable();
    let capacity = capacities.get(capacities.len() / 2).copied().unwrap_or(1);
    let mut new_agents =
        vec![AgentProfile { capacity, ..AgentProfile::default() }; request.extra_agents as usize];
    let listed = preview
        .new_accounts
        .into_iter()
        .filter(|account| !account.disabled && account.role.may_reply());
    new_agents.extend(listed.map(|account| account.profile));

    let profiles_of = |accounts: &[AgentAccount]| {
        BTreeMap::from_iter(accounts.iter().map(|account| (account.id, account.profile.clone())))
    };
    Ok(ReplayScenario {
        period,
        site: preview.site,
        real_profiles: profiles_of(accounts),
        changed_profiles: profiles_of(&preview.existing_accounts),
        absent_agents,
        new_agents,
        capacity: (request.capacity > 0).then_some(request.capacity),
    })
}

fn build_comparison(
    scenario: &ReplayScenario,
    episodes: &RoutedEpisodes,
) -> v1::ReplayChatsResponse {
    let [real, replayed] = scenario.compare_with_reality(episodes);
    let compare = |queue: Option<&QueueId>| v1::QueueComparison {
        queue: queue.map(ToString::to_string).unwrap_or_default(),
        real: Some(sum_queue_figures(&real, queue, scenario.period)),
        replayed: Some(sum_queue_figures(&replayed, queue, scenario.period)),
    };
    let queues = BTreeSet::from_iter(real.queues.keys().chain(replayed.queues.keys()));
    v1::ReplayChatsResponse {
        conversations: saturate_to_u32(episodes.len() as u64),
        agents: saturate_to_u32(replayed.agents as u64),
        new_agents: saturate_to_u32(scenario.new_agents.len() as u64),
        queues: queues.into_iter().map(|queue| compare(Some(queue))).collect(),
        total: Some(compare(None)),
        occupancy: real.occupancy,
        replayed_occupancy: replayed.occupancy,
        transfers: saturate_to_u32(real.transfers),
        replayed_transfers: saturate_to_u32(replayed.transfers),
    }
}

/// `None` stands for all queues.
fn sum_queue_figures(
    result: &TeamResult,
    queue: Option<&QueueId>,
    (from, to): TimeRange,
) -> v1::ComparedFigures {
    let mut sum = QueueResult::default();
    for (_, one) in result.queues.iter().filter(|(id, _)| queue.is_none_or(|queue| queue == *id)) {
        sum.add_queue_result(one);
    }

    let seconds = |percent| sum.wait_percentile(percent).map(|wait| wait.get() as f64 / 1_000.0);
    v1::ComparedFigures {
        live_chats: saturate_to_u32(sum.arrivals),
        accepted: saturate_to_u32(sum.served),
        missed: saturate_to_u32(sum.gave_up),
        unserved: saturate_to_u32(sum.turned_away),
        wait_p50_seconds: seconds(50),
        wait_p95_seconds: seconds(95),
        service_level: sum.service_level(),
        average_slots_in_use: sum.busy_slot_millis as f64 / to.since(from).get().max(1) as f64,
    }
}
