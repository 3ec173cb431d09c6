//! A day's report agrees with a count by hand, and never changes afterwards.

use super::Thread;
use crate::week::api::{number_of, text_of};
use crate::week::calendar::{DAY, FIRST_DAY, HOUR, Seconds, now, parse_time, to_rfc3339};
use crate::week::week_run::Week;
use serde_json::Value;

/// Undo, or a failed reply, takes a resolve back within an hour.
fn list_lasting_resolves(thread: &Thread) -> Vec<Seconds> {
    let mut times = Vec::new();
    for event in &thread.events {
        if event["resolved"].is_object() {
            times.push(parse_time(&event["at"]));
        } else if event["reopened"].is_object() && event["by"]["kind"] != "PARTICIPANT_KIND_VISITOR"
        {
            times.pop_if(|resolved_at| parse_time(&event["at"]) < *resolved_at + HOUR);
        }
    }
    times
}

/// A name that ends in `*` stands for all figures that begin like it.
fn add_up(counts: &Value, name: &str) -> u64 {
    let Some(prefix) = name.strip_suffix('*') else { return number_of(&counts[name]) };
    let figures = counts.as_object().into_iter().flatten();
    figures.filter(|(name, _)| name.starts_with(prefix)).map(|(_, count)| number_of(count)).sum()
}

impl Week {
    /// Once a day, it reads all past days.
    pub(super) async fn check_reports(&mut self) {
        let past_days = ((now() - FIRST_DAY) / DAY) as usize;
        if past_days == self.checked.reports.len() {
            return;
        }

        for number in 0..past_days {
            let day = FIRST_DAY + number as Seconds * DAY;
            let from = to_rfc3339(day);
            let path = format!("/v1/statistics?from={from}&to={}", to_rfc3339(day + DAY));
            let counts = self.api.get(&self.shop.owner, &path).await["rows"][0]["counts"].clone();

            match self.checked.reports.get(number) {
                Some(first) if *first == counts => {}
                Some(first) => self.ledger.fail(
                    "P10: a past report has changed",
                    &format!("{from} had {first}, and has {counts}"),
                ),
                None => {
                    self.compare_with_ledger(day, &counts);
                    self.checked.reports.push(counts);
                }
            }
        }
    }

    fn compare_with_ledger(&self, day: Seconds, counts: &Value) {
        let date = &to_rfc3339(day)[..10];
        let period = day..day + DAY;
        let counted =
            self.threads.values().filter(|one| one.linked_ids("FORWARDED_FROM").is_empty());
        let starts = counted.clone().map(|thread| text_of(&thread.state["startedAt"]));
        let replies =
            self.ledger.replies.iter().map(|reply| &reply.at).chain(&self.ledger.other_replies);
        let resolves = counted.flat_map(list_lasting_resolves);

        for (figure, by_hand) in [
            ("conversations", starts.filter(|start| start.starts_with(date)).count()),
            ("staff_messages", replies.filter(|at| period.contains(at)).count()),
            ("outcome_*", resolves.filter(|at| period.contains(at)).count()),
        ] {
            if add_up(counts, figure) != by_hand as u64 {
                let details = format!("{date} had {by_hand} {figure}, but it says {counts}");
                self.ledger.fail("P10: a report differs from the count by hand", &details);
            }
        }
    }
}
