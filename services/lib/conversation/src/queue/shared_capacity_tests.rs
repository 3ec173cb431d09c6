//! Compares the slots that queues share with a count over all agents.

use super::tests::queue;
use super::{OnlineAgentCounts, QueueChatSlots, SharedCapacity};
use crate::test_support;
use frontdesk_core::ids::QueueId;
use frontdesk_presence_core::{AgentStatus, AgentView};
use proptest::prelude::*;
use std::collections::HashMap;

fn agent_view(id: u128, queues: &[&str], capacity: u32, load: u32) -> AgentView {
    let mut agent = test_support::agent_view(id, capacity, load, AgentStatus::Online);
    agent.profile.queues = queues.iter().map(|name| queue(name)).collect();
    agent
}

#[test]
fn shared_agents_count_conversations_of_other_queues() {
    let agents = [
        agent_view(1, &["sales"], 2, 2),
        agent_view(2, &["sales", "tax"], 2, 2),
        agent_view(3, &["tax"], 2, 2),
    ];

    let sales = queue("sales");
    let tax = queue("tax");
    let shared_capacity = SharedCapacity::from_agent_counts(
        &[(sales.clone(), 1), (tax.clone(), 2)],
        &agents.iter().collect(),
    );
    assert_eq!(shared_capacity.queue_chat_slots(&sales), QueueChatSlots { online: 4, free: 0 });
    assert_eq!(
        shared_capacity.queue_chat_slots(&tax),
        QueueChatSlots { online: 2, free: 0 },
        "chats of this queue take 2 slots"
    );
    assert_eq!(
        (shared_capacity.agent_count(&sales), shared_capacity.agent_count(&queue("none"))),
        (2, 0)
    );
    // Half of the conversations in `tax` are served by agents who also serve `sales`.
    assert_eq!(shared_capacity.compute_slots_to_free(&sales, &[3, 4]), 3.0 + 2.0 + 1.0);
    assert_eq!(shared_capacity.compute_slots_to_free(&sales, &[0, 0]), 1.0);
}

fn any_agent_view() -> impl Strategy<Value = AgentView> {
    let names = prop::sample::subsequence(vec!["tax", "sales", "tax", "other"], 0..4);
    (0..6u128, names, 1..6u32, 0..7u32, 0..4u8).prop_map(
        |(id, names, capacity, load, variation)| {
            let mut view = agent_view(id, &names, capacity, load);
            match variation {
                0 => view.status = AgentStatus::Away,
                1 => view.gateways.clear(),
                _ => {}
            }
            view
        },
    )
}

proptest! {
    /// After any changes of agents, the kinds give the same result as a count over all agents.
    #[test]
    fn kind_counts_match_a_full_scan(changes in prop::collection::vec(any_agent_view(), 0..40)) {
        let queues = [(queue("sales"), 1), (queue("tax"), 2)];
        let mut counts = OnlineAgentCounts::default();
        let mut agents = HashMap::new();
        for view in changes {
            counts.recount_changed_agent(agents.get(&view.id), &view);
            agents.insert(view.id, view);
        }
        let shared_capacity = SharedCapacity::from_agent_counts(&queues, &counts);
        let is_online = |a: &&AgentView| a.status == AgentStatus::Online && !a.gateways.is_empty();
        let serving = |name: &QueueId| -> Vec<&AgentView> {
            agents.values().filter(is_online).filter(|a| a.serves_queue(name)).collect()
        };
        for (name, weight) in &queues {
            let sum = |of: fn(&AgentView) -> u32| {
                serving(name).into_iter().map(|a| of(a) / weight).sum::<u32>()
            };
            let slots = QueueChatSlots { online: sum(|a| a.profile.capacity), free: sum(AgentView::free_slots) };
            prop_assert_eq!(shared_capacity.queue_chat_slots(name), slots);
            prop_assert_eq!(shared_capacity.agent_count(name), serving(name).len() as u32);
        }
        let capacity = |agents: Vec<&AgentView>| -> f64 {
            agents.iter().map(|a| f64::from(a.profile.capacity)).sum()
        };
        let sales = queue("sales");
        let tax = queue("tax");
        let both = serving(&tax).into_iter().filter(|a| a.serves_queue(&sales)).collect();
        let all = capacity(serving(&tax));
        let share = if all > 0.0 { capacity(both) / all } else { 0.0 };
        let free = f64::from(shared_capacity.queue_chat_slots(&sales).free);
        prop_assert_eq!(shared_capacity.compute_slots_to_free(&sales, &[5, 3]), (5.0 + 3.0 * share + 1.0 - free).max(0.0));
    }
}
