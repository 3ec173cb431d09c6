//! Generates the everyday conversations of the sample shop, so that reports have a week and the
//! week before. They are all resolved.

use super::sample_import::DAY_SECONDS;
use frontdesk_desk_core::reports::planning::simulator::SeededRandom;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{CustomerReference, ImportedAgent, ImportedConversation};
use serde::Deserialize;
use std::collections::HashSet;

/// An entry that stands in a list twice is twice as likely.
#[derive(Deserialize)]
struct SampleRoutine {
    /// The number of conversations, from Monday to Sunday.
    volumes: [usize; 7],
    /// In UTC.
    hours: Vec<i64>,
    agents: Vec<ImportedAgent>,
    customers: Vec<CustomerReference>,
    /// Without times and people. The customer and the agent take turns.
    topics: Vec<ImportedConversation>,
    /// The rating, its comment and the score, after an answer in time and after a late one.
    verdicts: [Vec<(u32, String, Option<u32>)>; 2],
}

fn pick_one<T: Clone>(random: &mut SeededRandom, list: &[T]) -> T {
    list[random.next_below(list.len())].clone()
}

/// `now` is in seconds since 1970.
pub(crate) fn generate_routine_conversations(
    now: i64,
) -> serde_json::Result<Vec<ImportedConversation>> {
    let routine: SampleRoutine = serde_json::from_str(include_str!("sample_routine.json"))?;
    let mut random = SeededRandom::new(7);
    let mut conversations = Vec::new();
    let mut used_comments = HashSet::new();
    for days_ago in 0..14 {
        let day = now / DAY_SECONDS - days_ago;
        // The shop grows, and its team gets faster. Day 0 was a Thursday.
        let (volume_percent, slowness) = if days_ago < 7 { (100, 0.4) } else { (85, 0.6) };
        for number in 0..routine.volumes[(day + 3) as usize % 7] * volume_percent / 100 {
            let hour = day * DAY_SECONDS + pick_one(&mut random, &routine.hours) * 3_600;
            let start = hour + random.next_below(3_600) as i64;
            let mut sample = routine.draw_conversation(&mut random, start, slowness);
            sample.external_id = format!("routine-{days_ago}-{number}");
            if sample.resolved_at.is_some_and(|end| end.seconds < now) {
                if !used_comments.insert(sample.rating_comment.clone()) {
                    sample.rating_comment.clear();
                }
                conversations.push(sample);
            }
        }
    }
    Ok(conversations)
}

impl SampleRoutine {
    /// `slowness` is the mean wait as a share of the SLA target.
    fn draw_conversation(
        &self,
        random: &mut SeededRandom,
        start: i64,
        slowness: f64,
    ) -> ImportedConversation {
        let after =
            |seconds: f64| Some(ProtoTimestamp { seconds: start + seconds as i64, nanos: 0 });
        let mut sample = pick_one(random, &self.topics);
        let target = if sample.live { 120.0 } else { 3_600.0 };
        let wait = 12.0 - random.next_unit().ln() * target * slowness;
        sample.customer = Some(pick_one(random, &self.customers));
        (sample.messages[0].at, sample.answer_due_at) = (after(0.0), after(target));
        if sample.live && wait > target * (0.6 + 2.0 * random.next_unit()) {
            sample.messages.truncate(1);
            return ImportedConversation { resolved_at: after(wait), customer: None, ..sample };
        }

        sample.assignee = Some(pick_one(random, &self.agents));
        sample.accepted_at = after(wait * 0.6);
        let mut elapsed = wait;
        for (index, message) in sample.messages.iter_mut().enumerate().skip(1) {
            message.at = after(elapsed);
            message.agent = sample.assignee.clone().filter(|_| index % 2 == 1);
            elapsed += 60.0 + 300.0 * random.next_unit();
        }

        (sample.rating, sample.rating_comment, sample.nps) =
            pick_one(random, &self.verdicts[usize::from(wait > target)]);
        ImportedConversation { resolved_at: after(elapsed), ..sample }
    }
}
