//! Tests that lead a real conversation, and check what the desk's rules make of it.

#[allow(dead_code, unused_imports, reason = "the tests of the engine use the rest")]
#[path = "../../../../conversation/src/chat/tests/fixtures/mod.rs"]
mod fixtures;

mod absent_visitors;
mod actions;
mod activities;
mod alarms;
mod assistant;
mod begin;
mod customers;
mod delayed_rules;
mod long_stop;
mod messengers;
mod notifications;
mod proptests;
mod pushes;
mod questions;
mod reactions;
mod reader_proptests;
mod rule_proptests;
mod snooze;
mod targets;
mod turns;

use crate::reports::statistics::{
    CountStatistic, Dimension, DurationStatistic, FigureCounter, StatisticsRow, StatisticsTable,
};
use crate::sites::configuration::SiteConfig;
use fixtures::*;
use frontdesk_conversation::automation::rules::SiteRules;
use frontdesk_conversation::engine_config::EngineConfig;

fn desk_site(site: EngineConfig) -> SiteConfig {
    let EngineConfig { id, queues, default_queue, routes, calendars, rules, .. } = site;
    SiteConfig { id, queues, default_queue, routes, calendars, rules, ..SiteConfig::default() }
}

fn desk_site_with_rules(rules: Arc<SiteRules>) -> SiteConfig {
    desk_site(site_with_rules(rules))
}

impl ChatWithRules {
    /// The figures of one agent, or those that count for nobody.
    fn reported_row(&self, agent: Option<u128>) -> StatisticsRow {
        let mut counter = FigureCounter::new(self.conversation.id());
        self.events.iter().for_each(|event| counter.apply_event(event));
        let cells = Vec::from_iter(
            counter.list_shares(&SiteConfig::default()).into_values().map(|share| share.cells),
        )
        .concat();

        let mut table = StatisticsTable::new(Vec::new());
        table.add_filter(
            Dimension::Agent,
            &agent.map(|id| agent_id(id).to_string()).unwrap_or_default(),
        );
        table.read_shares(&[(at_secs(0), cells)], None).unwrap()
    }

    fn reported_count(&self, agent: Option<u128>, name: &str) -> u64 {
        let mut all = <CountStatistic as strum::IntoEnumIterator>::iter();
        self.reported_row(agent).count_of(all.find(|one| <&str>::from(*one) == name).unwrap())
    }

    /// The mean of a duration, if it was measured.
    fn reported_secs(&self, agent: u128, name: &str) -> Option<u64> {
        let (_, statistic) = DurationStatistic::with_names().find(|one| one.0 == name).unwrap();
        let times = self.reported_row(Some(agent)).duration_distribution(statistic, false);
        (times.count > 0).then(|| times.mean.get() / 1_000)
    }
}
