//! A day's report agrees with a count by hand, and never changes afterwards.

use crate::api::{number_of, text_of};
use crate::calendar::{DAY, FIRST_DAY, Seconds, now, to_rfc3339};
use crate::week::Week;
use serde_json::Value;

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
        let starts = self.threads.values().map(|thread| text_of(&thread.state["startedAt"]));
        let replies = self.ledger.replies.iter().filter(|reply| period.contains(&reply.at));
        let resolves = self.ledger.resolves.iter().filter(|(at, _)| period.contains(at));

        for (figure, by_hand) in [
            ("conversations", starts.filter(|start| start.starts_with(date)).count()),
            ("staff_messages", replies.count()),
            ("resolved", resolves.count()),
        ] {
            if number_of(&counts[figure]) != by_hand as u64 {
                let details = format!("{date} had {by_hand} {figure}, but it says {counts}");
                self.ledger.fail("P10: a report differs from the count by hand", &details);
            }
        }
    }
}
