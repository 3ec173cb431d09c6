//! The alerts of one staff member. They name conversations, and must never show their content.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::ReadableQueues;
use frontdesk_desk_core::conversations::inbox::{
    AlertReader, MAX_COUNTED_ALERTS, MAX_LISTED_ALERTS,
};
use frontdesk_desk_rpc::list_requests::alert_to_proto;
use frontdesk_desk_store::desk::{Row, StoreResult, as_json};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;

pub(super) async fn list_alerts(
    call: ApiCall,
    _: v1::ListAlertsRequest,
) -> Result<v1::ListAlertsResponse, DeskError> {
    let agent = AgentId::from_uuid(call.caller.id);
    let account = call.desk.find_agent_account(call.site(), agent).await?;
    let account = account.ok_or(DeskError::NotFound("account"))?;
    let is_supervisor = call.caller.role.may_supervise();
    let queues = &ReadableQueues::for_alerts(account.role, &account.profile.queues);
    let reader = AlertReader { agent, queues, is_supervisor };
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
                    OR CASE WHEN alert IN ('missed_target', 'window_closing')
                        THEN phase <> 'assigned' ELSE assignee IS NULL END
                    AND ($4::text IS NULL OR queue IN (SELECT value FROM
                        /*sqlite json_each*/ /*postgres json_array_elements_text*/ ($4::text::json))))
                ORDER BY alerted_at DESC LIMIT {MAX_COUNTED_ALERTS}) AS alerts
            ORDER BY alerted_at DESC LIMIT {MAX_LISTED_ALERTS}",
            site,
            reader.agent,
            reader.is_supervisor,
            reader.queues.as_list().as_ref().map(as_json)
        );

        let read = |row: &mut Row| Ok((row.read::<u32>()?, read_alert(row)?));
        let found = self.fetch_all(select.long_read(), read).await?;
        let total_size = found.first().map_or(0, |(count, _)| *count);
        let alerts = found.into_iter().map(|(_, alert)| alert).collect();
        Ok(v1::ListAlertsResponse { alerts, total_size })
    }
}

fn read_alert(row: &mut Row) -> StoreResult<v1::Alert> {
    Ok(alert_to_proto(row.read()?, row.read_name()?, row.read()?))
}
