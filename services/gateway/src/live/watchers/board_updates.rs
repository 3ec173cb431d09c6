//! Compares a site's board with what one supervisor was sent.

use super::board_content::{SiteBoard, saturating_u32};
use super::site_watchers::{SiteWatcher, SiteWatchers};
use frontdesk_conversation_proto::agent_view_to_agent_state;
use frontdesk_core::ids::AgentId;
use frontdesk_desk_core::team::team_roster::NameQuery;
use frontdesk_presence_core::AgentView;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{self, server_frame::Frame};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// An unchanged board is sent again after this time, to show that the connection works.
const UNCHANGED_RESEND_INTERVAL: Duration = Duration::from_secs(15);
const DEFAULT_AGENT_LIMIT: usize = 100;
/// A watcher takes about 40 bytes for each agent.
const MAX_AGENT_LIMIT: usize = 10_000;
/// The largest agent has 2 KB of JSON, so a push stays below the hard limit of an outbox.
const MAX_AGENTS_PER_PUSH: usize = 500;

pub(crate) struct BoardWatcher {
    query: NameQuery,
    agent_limit: usize,
    sent_agents: BTreeMap<AgentId, Arc<AgentView>>,
    sent_figures: Option<(v1::BoardPush, Instant)>,
}

impl BoardWatcher {
    pub(crate) fn new(query: NameQuery, agent_limit: u32) -> Self {
        let agent_limit = match agent_limit {
            0 => DEFAULT_AGENT_LIMIT,
            limit => MAX_AGENT_LIMIT.min(limit as usize),
        };
        Self { query, agent_limit, sent_agents: BTreeMap::new(), sent_figures: None }
    }

    /// Returns the new and changed agents, and the ids of the removed ones.
    fn take_agent_changes(&mut self, board: &SiteBoard) -> (Vec<v1::BoardAgent>, Vec<String>) {
        let mut previous = std::mem::take(&mut self.sent_agents);
        let mut changed = Vec::new();
        for agent in board.roster.find_by_status_and_name(&self.query).take(self.agent_limit) {
            let mut sent = previous.remove(&agent.id);
            if sent.as_ref() != Some(agent) && changed.len() < MAX_AGENTS_PER_PUSH {
                changed.push(v1::BoardAgent {
                    state: Some(agent_view_to_agent_state(agent)),
                    conversation_count: agent.count_active_chats(),
                });
                sent = Some(agent.clone());
            }
            self.sent_agents.extend(sent.map(|sent| (agent.id, sent)));
        }
        (changed, previous.keys().map(ToString::to_string).collect())
    }
}

impl SiteWatcher for BoardWatcher {
    type State = SiteBoard;
    const SUBJECT: &'static str = "board";
    const UPDATE_INTERVAL: Duration = Duration::from_secs(1);
    /// Other pushes end a poll at once, so the board must be ready when the next one begins.
    const LINGER: Duration = Duration::from_secs(3);

    fn take_difference(&mut self, board: &SiteBoard) -> Option<Frame> {
        let (agents, removed_agent_ids) = self.take_agent_changes(board);
        let agent_count = saturating_u32(board.roster.find_by_status_and_name(&self.query).count());
        let figures = v1::BoardPush { agent_count, ..board.figures.clone() };
        let has_figures = self.sent_figures.as_ref().is_some_and(|(sent, sent_at)| {
            *sent == figures && sent_at.elapsed() < UNCHANGED_RESEND_INTERVAL
        });
        if has_figures && agents.is_empty() && removed_agent_ids.is_empty() {
            return None;
        }

        let is_update = self.sent_figures.replace((figures.clone(), Instant::now())).is_some();
        let at = Some(timestamp_to_proto(board.loaded_at));
        Some(Frame::Board(v1::BoardPush { at, is_update, agents, removed_agent_ids, ..figures }))
    }
}

pub(crate) type BoardWatchers = SiteWatchers<BoardWatcher>;
