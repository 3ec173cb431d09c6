//! Tells the operator what each site has used. It reads the figures of the sites' own reports, so a
//! message costs nothing more, and a repeat of the courier's work counts nothing twice.

use super::report::{MAX_REPORT_ROWS, create_filtered_table};
use crate::shared::api::{ApiCall, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use chrono::{DateTime, NaiveDate};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::reports::statistics::{CountStatistic, Dimension};
use frontdesk_desk_store::desk::{Row, StoreResult, damaged_report_error};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;

const DAY: Millis = Millis::from_mins(24 * 60);
const MAX_DAYS: u64 = 367;
/// With all their days, a page has at most 2 MB.
const SITES_PER_PAGE: usize = 50;

type Period = (Timestamp, Timestamp);

pub(super) async fn list_usage(
    call: ApiCall,
    request: v1::ListUsageRequest,
) -> Result<v1::ListUsageResponse, DeskError> {
    let store = &call.desk.store;
    let period = parse_period(&request, call.author.at)?;
    let sites = if request.site.is_empty() {
        let after: Option<SiteId> = parse_optional("page_token", &request.page_token)?;
        store.list_used_sites(after.as_ref(), period).await?
    } else {
        let site = call.parse_operated_site(&request.site)?;
        vec![call.desk.load_site_config(&site).await?.id.clone()]
    };

    let mut answer = v1::ListUsageResponse::default();
    for site in &sites {
        answer.days.extend(read_usage_of_site(store, site, period).await?);
    }
    if let Some(last) = sites.get(SITES_PER_PAGE - 1) {
        answer.next_page_token = last.to_string();
    }
    Ok(answer)
}

fn parse_period(request: &v1::ListUsageRequest, now: Timestamp) -> Result<Period, ApiError> {
    let parse = |field: &str, text: &str| {
        let day = text.trim().parse::<NaiveDate>().ok();
        let number = day.and_then(|day| u64::try_from(day.to_epoch_days()).ok());
        number.ok_or_else(|| ApiError::invalid_field(field, "must be a day such as 2027-01-31"))
    };
    let first = parse("first_day", &request.first_day)?;
    let last = match request.last_day.as_str() {
        "" => now.as_millis() / DAY.get(),
        text => parse("last_day", text)?,
    };

    if !(first..first + MAX_DAYS).contains(&last) {
        return Err(ApiError::invalid_field("last_day", "must be 0 to 366 days after first_day"));
    }
    Ok((Timestamp::from_millis(first * DAY.get()), Timestamp::from_millis((last + 1) * DAY.get())))
}

async fn read_usage_of_site(
    store: &DeskStore,
    site: &SiteId,
    period: Period,
) -> Result<Vec<v1::DayUsage>, DeskError> {
    let mut tables = [create_filtered_table(vec![Dimension::Day], "UTC", &[])?];
    store.fill_report_tables(site, period, &mut tables, MAX_REPORT_ROWS).await?;

    let mut days = BTreeMap::<String, v1::DayUsage>::new();
    for found in tables[0].rows() {
        let (key, row) = found.ok_or_else(damaged_report_error)?;
        let usage = days.entry(key.concat()).or_default();
        usage.conversations = row.count_of(CountStatistic::Conversations);
        usage.customer_messages = row.count_of(CountStatistic::CustomerMessages);
        usage.replies = row.count_of(CountStatistic::Replies);
    }
    for (start, bytes) in store.sum_file_bytes_by_day(site, period).await? {
        let day = DateTime::from_timestamp_millis(start).unwrap_or_default().date_naive();
        days.entry(day.to_string()).or_default().file_bytes = bytes;
    }

    days.retain(|_, usage| *usage != v1::DayUsage::default());
    let with_names = |(day, usage)| v1::DayUsage { site: site.to_string(), day, ..usage };
    Ok(days.into_iter().map(with_names).collect())
}

impl DeskStore {
    async fn list_used_sites(
        &self,
        after: Option<&SiteId>,
        (from, to): Period,
    ) -> StoreResult<Vec<SiteId>> {
        let select = sql!(
            "SELECT id FROM sites AS s WHERE id > $1 AND (
                (SELECT 1 FROM report_shares
                    WHERE site = s.id AND began_at >= $2 AND began_at < $3 LIMIT 1) = 1
                OR (SELECT 1 FROM attachments
                    WHERE site = s.id AND created_at >= $2 AND created_at < $3 LIMIT 1) = 1)
            ORDER BY id LIMIT {SITES_PER_PAGE}",
            after.map_or("", SiteId::as_str),
            from,
            to,
        );
        self.fetch_all(select.long_read(), Row::read).await
    }

    /// By the first millisecond of each day.
    async fn sum_file_bytes_by_day(
        &self,
        site: &SiteId,
        (from, to): Period,
    ) -> StoreResult<Vec<(i64, u64)>> {
        let select = sql!(
            "SELECT created_at - created_at % 86400000, sum(size)/*postgres ::bigint*/ FROM attachments
            WHERE site = $1 AND created_at >= $2 AND created_at < $3 GROUP BY 1",
            site,
            from,
            to,
        );
        self.fetch_all(select.long_read(), |row| Ok((row.read()?, row.read()?))).await
    }
}
