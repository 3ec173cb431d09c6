//! The alerts of one staff member. They name conversations, and must never show their content.

use super::micros_to_proto;
use crate::api::Call;
use crate::error::DeskError;
use crate::store::DeskStore;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::work_alerts::AlertKind;
use frontdesk_proto::v1;
use frontdesk_store::desk::{Row, StoreResult, as_json};
use frontdesk_store::sql;

const MAX_LISTED_ALERTS: u32 = 100;
const MAX_COUNTED_ALERTS: u32 = 1_000;

pub(super) struct AlertReader<'a> {
    pub(super) agent: AgentId,
    /// Empty stands for all queues.
    pub(super) queues: &'a [QueueId],
    pub(super) is_supervisor: bool,
}

pub(super) async fn list_alerts(
    call: Call,
    _: v1::ListAlertsRequest,
) -> Result<v1::ListAlertsResponse, DeskError> {
    let agent = AgentId::from_uuid(call.caller.id);
    let account = call.desk.find_agent_account(call.site(), agent).await?;
    let account = account.ok_or(DeskError::NotFound("account"))?;
    let is_supervisor = call.caller.role.may_supervise();
    let reader = AlertReader { agent, queues: &account.profile.queues, is_supervisor };
    Ok(call.desk.store.find_alerts(call.site(), &reader).await?)
}

impl DeskStore {
    pub(super) async fn find_alerts(
        &self,
        site: &SiteId,
        reader: &AlertReader<'_>,
    ) -> StoreResult<v1::ListAlertsResponse> {
        let select = sql!(
            "SELECT count(*) OVER (), conversation, alert, alerted_at FROM (
                SELECT conversation, alert, alerted_at FROM inbox /*sqlite INDEXED BY inbox_alerts*/
                WHERE site = $1 AND alert IS NOT NULL
                AND (assignee = $2 OR $3 AND alert NOT IN ('unassigned', 'woken')
                    OR assignee IS NULL AND ($4::text = '[]' OR queue IN (SELECT value FROM
                        /*sqlite json_each*/ /*postgres json_array_elements_text*/ ($4::text::json))))
                ORDER BY alerted_at DESC LIMIT {MAX_COUNTED_ALERTS}) AS alerts
            ORDER BY alerted_at DESC LIMIT {MAX_LISTED_ALERTS}",
            site,
            reader.agent,
            reader.is_supervisor,
            as_json(&reader.queues)
        );

        let read = |row: &mut Row| Ok((row.read::<u32>()?, read_alert(row)?));
        let found = self.fetch_all(select.long_read(), read).await?;
        let total_size = found.first().map_or(0, |(count, _)| *count);
        let alerts = found.into_iter().map(|(_, alert)| alert).collect();
        Ok(v1::ListAlertsResponse { alerts, total_size })
    }
}

fn read_alert(row: &mut Row) -> StoreResult<v1::Alert> {
    let conversation_id = row.read::<ConversationId>()?.to_string();
    let kind = match row.read_name::<AlertKind>()? {
        AlertKind::Unassigned => v1::AlertKind::Unassigned,
        AlertKind::Woken => v1::AlertKind::Woken,
        AlertKind::Undelivered => v1::AlertKind::Undelivered,
        AlertKind::MissedTarget => v1::AlertKind::MissedTarget,
        AlertKind::WindowClosing => v1::AlertKind::WindowClosing,
    };
    let raised_at = Some(micros_to_proto(row.read()?));
    Ok(v1::Alert { conversation_id, kind: kind.into(), raised_at })
}
