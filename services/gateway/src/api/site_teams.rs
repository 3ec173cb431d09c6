//! Keeps what the widget's home screen shows about each site's team, so that many visitors cause
//! only a few calls to other roles.

use crate::deps::with_deadline;
use crate::live::LiveState;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::knowledge::help::{HelpContent, HelpQuery};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_core::sites::configuration::widget_home::rank_team;
use frontdesk_presence_core::AgentView;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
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
/// A value that could not be refreshed is kept this much longer.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(5);

/// Has at most one entry for each site that exists.
pub(super) type SiteTeams = parking_lot::Mutex<HashMap<SiteId, Arc<tokio::sync::Mutex<SiteTeam>>>>;

#[derive(Default)]
pub(super) struct SiteTeam {
    pub(super) agents: CachedAnswer<Vec<Arc<AgentView>>>,
    people: CachedAnswer<Vec<Arc<AgentAccount>>>,
    pub(super) reply_times: CachedAnswer<HashMap<QueueId, Millis>>,
    pub(super) help: CachedAnswer<HelpContent>,
    last_change: FeedRevision,
}

#[derive(Default)]
pub(super) struct CachedAnswer<T> {
    pub(super) value: T,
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
                self.asked_at = Some(Instant::now() + PAUSE_AFTER_FAILURE);
            }
        }
    }
}

impl SiteTeam {
    pub(super) async fn refresh_team(&mut self, live: &LiveState, site: &SiteId) {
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

    pub(super) fn list_faces(&self, queue: &QueueId) -> Vec<v1::WidgetTeamMember> {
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
