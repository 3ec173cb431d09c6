//! A site's team at one moment, sorted once for all the workspaces that list or search it.

use crate::sites::configuration::AgentAccount;
use frontdesk_conversation::content::text::fold_spellings;
use frontdesk_core::ids::{AgentId, SkillId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::skills::SkillLevel;
use frontdesk_presence_core::{AgentStatus, AgentView};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub type SiteAccounts = BTreeMap<AgentId, Arc<AgentAccount>>;

/// Matches the names that contain all its words.
#[derive(Default)]
pub struct NameQuery(BTreeSet<String>);

impl NameQuery {
    pub fn from_text(text: &str) -> Self {
        Self(fold_spellings(text).split_whitespace().map(str::to_owned).collect())
    }

    fn matches(&self, member: &RosterMember) -> bool {
        self.0.iter().all(|word| member.folded_name.contains(word.as_str()))
    }
}

struct RosterMember {
    view: Arc<AgentView>,
    folded_name: String,
}

/// Has all agents who are not offline, and the other enabled accounts. A bot must have connected
/// once.
pub struct TeamRoster {
    /// By status, and then by name.
    members: Vec<RosterMember>,
    /// Indexes of `members`, by status and then by free slots.
    by_availability: Vec<usize>,
    /// The agents who are not offline, by their level in each skill.
    skilled_agents: BTreeMap<SkillId, BTreeSet<(SkillLevel, AgentId)>>,
    collaborators: BTreeSet<AgentId>,
}

impl TeamRoster {
    pub fn new(accounts: &SiteAccounts, agents: Vec<Arc<AgentView>>) -> Self {
        let mut skilled_agents = BTreeMap::<_, BTreeSet<_>>::new();
        for agent in agents.iter().filter(|agent| agent.status != AgentStatus::Offline) {
            for (skill, level) in agent.profile.skills.iter() {
                skilled_agents.entry(skill.clone()).or_default().insert((level, agent.id));
            }
        }

        let mut members: Vec<_> = merge_with_accounts(agents, accounts)
            .map(|view| RosterMember { folded_name: fold_spellings(&view.profile.name), view })
            .collect();
        members
            .sort_by(|a, b| (a.view.status, &a.folded_name).cmp(&(b.view.status, &b.folded_name)));

        let mut by_availability: Vec<usize> = (0..members.len()).collect();
        by_availability.sort_by_cached_key(|&index| {
            let view = &members[index].view;
            (view.status, Reverse(view.free_slots()))
        });

        let collaborators = accounts.values().filter(|account| !account.role.may_reply());
        let collaborators = collaborators.map(|account| account.id).collect();
        Self { members, by_availability, skilled_agents, collaborators }
    }

    pub fn is_collaborator(&self, id: AgentId) -> bool {
        self.collaborators.contains(&id)
    }

    pub fn all_members(&self) -> impl ExactSizeIterator<Item = &AgentView> {
        self.members.iter().map(|member| &*member.view)
    }

    pub fn find_by_status_and_name(
        &self,
        query: &NameQuery,
    ) -> impl Iterator<Item = &Arc<AgentView>> {
        self.members.iter().filter(move |member| query.matches(member)).map(|member| &member.view)
    }

    pub fn find_most_available(&self, query: &NameQuery) -> impl Iterator<Item = &AgentView> {
        let members = self.by_availability.iter().map(move |&index| &self.members[index]);
        members.filter(move |member| query.matches(member)).map(|member| &*member.view)
    }

    /// The highest level of each skill among the other agents who are not offline.
    pub fn skills_of_colleagues(
        &self,
        me: AgentId,
    ) -> impl Iterator<Item = (&SkillId, SkillLevel)> {
        self.skilled_agents.iter().filter_map(move |(skill, agents)| {
            let (level, _) = agents.iter().rfind(|(_, agent)| *agent != me)?;
            Some((skill, *level))
        })
    }
}

/// Presence knows only those who have connected, and their profile of that time.
fn merge_with_accounts(
    agents: Vec<Arc<AgentView>>,
    accounts: &SiteAccounts,
) -> impl Iterator<Item = Arc<AgentView>> {
    let mut views: BTreeMap<_, _> = agents.into_iter().map(|view| (view.id, view)).collect();
    for (&id, account) in accounts {
        match views.get_mut(&id) {
            Some(view) if view.profile != account.profile => {
                Arc::make_mut(view).profile = account.profile.clone();
            }
            None if !account.profile.bot => {
                let profile = account.profile.clone();
                let view =
                    AgentView::new_offline(account.site.clone(), id, profile, Timestamp::ZERO);
                views.insert(id, Arc::new(view));
            }
            _ => {}
        }
    }

    views.into_values().filter(move |view| {
        view.status != AgentStatus::Offline
            || accounts.get(&view.id).is_some_and(|account| !account.disabled)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::agent_view;
    use frontdesk_core::principal::UserRole;

    /// Presence knows Bo as offline, and has never seen Eve.
    fn sample_roster() -> TeamRoster {
        use AgentStatus::{Away, Offline, Online};
        let people = [
            (1, "Zoë Kim", Online, 0),
            (2, "Alex Kim", Online, 3),
            (3, "Ada", Away, 0),
            (4, "Bo", Offline, 0),
            (5, "Disabled", Offline, 0),
            (6, "Eve", Offline, 0),
        ];

        let mut accounts = SiteAccounts::new();
        let mut agents = Vec::new();
        for (number, name, status, used_slots) in people {
            let view = agent_view(number, 4, used_slots, status);
            let mut account = AgentAccount {
                id: view.id,
                site: view.site.clone(),
                email: String::new(),
                role: UserRole::Agent,
                profile: view.profile.clone(),
                disabled: name == "Disabled",
                token_generation: 0,
                sign_ins: Default::default(),
            };
            account.profile.name = name.into();
            accounts.insert(view.id, Arc::new(account));
            agents.extend((name != "Eve").then(|| Arc::new(view)));
        }
        TeamRoster::new(&accounts, agents)
    }

    #[test]
    fn enabled_accounts_are_listed_by_status_with_their_current_names() {
        let roster = sample_roster();

        let names: Vec<&str> = roster.all_members().map(|view| &*view.profile.name).collect();

        assert_eq!(names, ["Alex Kim", "Zoë Kim", "Ada", "Bo", "Eve"]);
    }

    #[test]
    fn search_ignores_accents_and_prefers_free_agents() {
        let roster = sample_roster();
        let search = |text: &str| -> Vec<String> {
            let query = NameQuery::from_text(text);
            roster.find_most_available(&query).map(|view| view.profile.name.to_string()).collect()
        };

        assert_eq!(search("KIM"), ["Zoë Kim", "Alex Kim"]);
        assert_eq!(search("ki zoe"), ["Zoë Kim"]);
    }
}
