//! Tells the workspaces of a site that its lists, or the data of a feature, have changed.

use crate::shared::error::DeskError;
use crate::shared::site_records::SiteRecords;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::list_requests::micros_to_proto;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;

pub(crate) async fn build_inbox_push(
    desk: &SiteRecords,
    site: &SiteId,
) -> Result<v1::InboxPush, DeskError> {
    let select = sql!(
        "SELECT (SELECT changed_at FROM inbox_clocks WHERE site = $1), feature, revision
        FROM sites LEFT JOIN feature_revisions ON site = id WHERE id = $1",
        site
    );

    let mut push = v1::InboxPush::default();
    for mut row in desk.store.transaction(vec![select]).await? {
        push.changed_at = row.read::<Option<i64>>()?.map(micros_to_proto);
        if let Some(feature) = row.read()? {
            push.feature_revisions.insert(feature, row.read()?);
        }
    }
    Ok(push)
}
