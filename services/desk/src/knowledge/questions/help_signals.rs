//! Counts what readers of the help centre do. A count never names a visitor.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{ArticleId, SiteId};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;

/// For each site and kind. Later signals of the day are dropped.
const MAX_SUBJECTS_PER_DAY: u32 = 1_000;

pub(super) const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
pub(super) const RECENT_DAYS: u64 = 30;

pub(crate) enum HelpSignal {
    Helped(ArticleId),
    DidNotHelp(ArticleId),
    WroteAnyway(ArticleId),
    FoundNothing(String),
}

/// No erasure could find an address or an order's number here, so such words are left out.
fn anonymize_search(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let is_personal = |c: char| c == '@' || c.is_numeric();
    let words =
        Vec::from_iter(words.filter(|word| !word.is_empty() && !word.contains(is_personal)));
    Shortened::to_bytes(&words.join(" ").to_lowercase(), 100).sample().into()
}

impl DeskStore {
    pub(crate) async fn count_help_signal(
        &self,
        site: &SiteId,
        signal: HelpSignal,
        now: Timestamp,
    ) -> StoreResult<()> {
        let (kind, subject) = match signal {
            HelpSignal::Helped(article) => ("helped", article.to_string()),
            HelpSignal::DidNotHelp(article) => ("did_not_help", article.to_string()),
            HelpSignal::WroteAnyway(article) => ("wrote_anyway", article.to_string()),
            HelpSignal::FoundNothing(text) => ("found_nothing", anonymize_search(&text)),
        };
        let insert = sql!(
            "INSERT INTO help_signals (site, kind, day, subject, times)
            SELECT $1::text, $2::text, $3::bigint, $4::text, 1 WHERE $4 <> '' AND (SELECT count(*)
                FROM help_signals WHERE site = $1 AND kind = $2 AND day = $3) < {MAX_SUBJECTS_PER_DAY}
            ON CONFLICT (site, kind, day, subject) DO UPDATE SET times = help_signals.times + 1",
            site,
            kind,
            now.as_millis() / DAY_MILLIS,
            subject
        );
        self.execute(insert).await
    }

    pub(super) async fn remove_old_help_signals(
        &self,
        site: &SiteId,
        now: Timestamp,
    ) -> StoreResult<()> {
        let day = (now.as_millis() / DAY_MILLIS).saturating_sub(RECENT_DAYS);
        self.execute(sql!("DELETE FROM help_signals WHERE site = $1 AND day <= $2", site, day))
            .await
    }

    async fn sum_help_signals(&self, site: &SiteId, kind: &str) -> StoreResult<Vec<(String, u32)>> {
        let select = sql!(
            "SELECT subject, sum(times)::bigint FROM help_signals WHERE site = $1 AND kind = $2
            GROUP BY subject ORDER BY 2 DESC LIMIT 100",
            site,
            kind
        );
        self.fetch_all(select.long_read(), |row| Ok((row.read()?, row.read()?))).await
    }
}

pub(super) async fn get_help_signals(
    call: ApiCall,
    _: v1::GetHelpSignalsRequest,
) -> Result<v1::HelpSignals, DeskError> {
    let sum = |kind: &'static str| call.desk.store.sum_help_signals(call.site(), kind);
    let mut signals = v1::HelpSignals::default();
    signals.found_nothing.extend(sum("found_nothing").await?);
    signals.helped.extend(sum("helped").await?);
    signals.did_not_help.extend(sum("did_not_help").await?);
    signals.wrote_anyway.extend(sum("wrote_anyway").await?);
    Ok(signals)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; searches_are_anonymous_and_expire);

    async fn searches_are_anonymous_and_expire(desk: &mut TestDeskStore) {
        add_sites(desk, &["one"]).await;
        let site = site_id("one");
        let on_day = |day: u64| Timestamp::from_millis(day * DAY_MILLIS);
        for (day, text) in [(1, "old"), (2, "Order\0 4711"), (2, "order"), (2, "ada@mail.example")]
        {
            let signal = HelpSignal::FoundNothing(text.into());
            desk.count_help_signal(&site, signal, on_day(day)).await.unwrap();
        }
        desk.remove_old_help_signals(&site, on_day(31)).await.unwrap();
        let counts = desk.sum_help_signals(&site, "found_nothing").await;
        assert_eq!(counts, Ok(vec![("order".into(), 2)]));
    }
}
