//! Answers a widget before it connects. However many strangers open their home screen, the other
//! roles get only a few calls for each site.

use super::Handlers;
use crate::admission::call_rejection::CallRejection;
use crate::api::calls::PublicCall;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::customers::admit_customer;
use crate::live::LiveState;
use frontdesk_core::ids::{QueueId, SiteId, VisitorId};
use frontdesk_core::opening_hours::OpeningState;
use frontdesk_core::presence::{AgentStatus, AgentView};
use frontdesk_core::queue_routes::{VisitContext, choose_route};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::help::{HelpContent, HelpQuery};
use frontdesk_desk_core::page_input::PageInputCorrector;
use frontdesk_desk_core::site::AgentAccount;
use frontdesk_desk_core::site::widget_home::rank_team;
use frontdesk_proto::convert::{millis_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::ConversationFilter;
use frontdesk_runtime::changes::{ChangeTopic, FeedRevision};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const MAX_FACES: usize = 3;
const MAX_TEAM_AGE: Duration = Duration::from_secs(1);
const MAX_REPLY_TIMES_AGE: Duration = Duration::from_secs(60);
/// After this time the home screen shows the previous values.
const REFRESH_DEADLINE: Duration = Duration::from_secs(1);
/// An unseen conversation is searched among this many newest ones.
const MAX_CHECKED_CONVERSATIONS: u32 = 5;

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.public.add(describe_widget_home);
    handlers.public.add(check_unseen_conversation);
}

/// Has at most one entry for each site that exists.
pub(in crate::api) type SiteTeams =
    parking_lot::Mutex<HashMap<SiteId, Arc<tokio::sync::Mutex<SiteTeam>>>>;

#[derive(Default)]
pub(in crate::api) struct SiteTeam {
    agents: CachedAnswer<Vec<Arc<AgentView>>>,
    people: CachedAnswer<Vec<Arc<AgentAccount>>>,
    reply_times: CachedAnswer<HashMap<QueueId, Millis>>,
    help: CachedAnswer<HelpContent>,
    last_change: FeedRevision,
}

#[derive(Default)]
struct CachedAnswer<T> {
    value: T,
    asked_at: Option<Instant>,
}

impl<T> CachedAnswer<T> {
    /// A failed or cancelled call also counts, so that a role in trouble gets no more of them.
    async fn refresh_after(
        &mut self,
        max_age: Duration,
        call: impl Future<Output = Result<T, ApiError>>,
    ) {
        if self.asked_at.is_some_and(|at| at.elapsed() < max_age) {
            return;
        }
        self.asked_at = Some(Instant::now());
        match with_deadline(REFRESH_DEADLINE, "a role", call).await {
            Ok(value) => self.value = value,
            Err(error) => {
                tracing::debug!(%error, "failed to refresh a home screen, keeping its values");
                // Otherwise each waiting visitor would sit through a deadline of their own.
                self.asked_at = Some(Instant::now() + CALL_DEADLINE);
            }
        }
    }
}

impl SiteTeam {
    async fn refresh_team(&mut self, live: &LiveState, site: &SiteId) {
        let deps = &live.deps;
        let Self { agents, people, reply_times, help, last_change } = self;
        let topics = [ChangeTopic::Settings, ChangeTopic::Accounts];
        let newest_change = deps.desk.change_feed().last_change(Some(site), &topics);
        if std::mem::replace(last_change, newest_change) != newest_change {
            people.asked_at = None;
            help.asked_at = None;
        }

        agents.refresh_after(MAX_TEAM_AGE, deps.presence.list_recent_agents(site)).await;
        let ranked = async {
            let accounts = live.teams.load_accounts(deps, site).await;
            accounts.map(|all| rank_team(all.values().cloned().collect(), &agents.value))
        };
        people.refresh_after(MAX_TEAM_AGE, ranked).await;
        let measured = deps.statistics.read_usual_reply_times(site);
        reply_times.refresh_after(MAX_REPLY_TIMES_AGE, measured).await;
        let languages = deps.desk_api.read_help(site, HelpQuery::Languages, String::new());
        help.refresh_after(MAX_TEAM_AGE, languages).await;
    }

    fn list_faces(&self, queue: &QueueId) -> Vec<v1::WidgetTeamMember> {
        let serving = self.people.value.iter().filter(|person| {
            person.profile.queues.is_empty() || person.profile.queues.contains(queue)
        });
        let faces = serving.take(MAX_FACES).map(|person| v1::WidgetTeamMember {
            id: person.id.to_string(),
            name: person.profile.name.split_whitespace().next().unwrap_or_default().to_owned(),
        });
        faces.collect()
    }
}

async fn describe_widget_home(
    call: PublicCall,
    request: v1::DescribeWidgetHomeRequest,
) -> Result<v1::WidgetHome, ApiError> {
    let site = call.admit_widget(&request.site_key).await?;
    let mut corrector = PageInputCorrector::default();
    let visit = VisitContext {
        page: &corrector.correct_page(&request.page, &site.privacy.page_parameters),
        language: &corrector.correct_language(&request.language),
        attributes: &corrector.correct_attributes(&request.attributes),
        text: "",
        channel: "web",
        now: call.now(),
        calendars: &site.calendars,
    };
    let chosen = corrector
        .correct_queue(&site, &request.queue)
        .or_else(|| choose_route(&site.routes, &visit).route.map(|route| route.queue.clone()));
    let first_queue = site.queue_or_default(chosen.as_ref().unwrap_or(&site.default_queue));
    let first_queue = first_queue.ok_or_else(|| ApiError::NotFound("queue".into()))?;
    let quick_replies = site.list_quick_replies(&visit, &first_queue.id);
    let (queue, hours) = site.find_answering_queue(first_queue, visit.now);
    let (closed, opens_at) = match hours {
        OpeningState::Open { .. } => (false, None),
        OpeningState::Closed { until } => (true, until.map(timestamp_to_proto)),
    };

    let shared_team = call.gateway.site_teams.lock().entry(site.id.clone()).or_default().clone();
    let mut team = shared_team.lock().await;
    team.refresh_team(&call.gateway.live, &site.id).await;
    let reply_time = team.reply_times.value.get(&queue.id).copied();
    let mut online = team.agents.value.iter().filter(|agent| agent.status == AgentStatus::Online);
    Ok(v1::WidgetHome {
        site: site.id.to_string(),
        team: if site.widget.hide_team { Vec::new() } else { team.list_faces(&queue.id) },
        has_agents_online: online.any(|agent| agent.serves_queue(&queue.id)),
        closed,
        opens_at,
        usual_reply_time: reply_time.filter(|_| !site.widget.hide_reply_time).map(millis_to_proto),
        quick_replies,
        has_articles: !team.help.value.languages.is_empty(),
        has_assistant: site.rules.assistant.serves_queue(&first_queue.id),
    })
}

async fn check_unseen_conversation(
    call: PublicCall,
    request: v1::CheckUnseenConversationRequest,
) -> Result<v1::CheckUnseenConversationResponse, CallRejection> {
    let site = call.admit_widget(&request.site_key).await?;
    let (principal, _) = admit_customer(&call, call.peer, &site, &request.identity_token)?;
    let listed = call.deps.sessions.list_conversation_summaries(
        site.id.clone(),
        ConversationFilter::OfVisitor(VisitorId::from_uuid(principal.id)),
        MAX_CHECKED_CONVERSATIONS,
    );
    let summaries = listed.await?;
    let exists = summaries
        .iter()
        .any(|summary| summary.phase.snooze().is_some() && summary.visitor_read_seq.get() == 0);
    Ok(v1::CheckUnseenConversationResponse { exists })
}
