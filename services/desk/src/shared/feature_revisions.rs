//! The revisions by which a feature makes all open workspaces of a site load its data again.
//! The change feed tells the gateways of a new one, and they push it with the changes of the lists.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::list_requests::VIEWS_FEATURE;
use frontdesk_desk_store::desk::Statement;
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

/// A method that does this often needs `BUDGET_BROADCASTS`.
pub(crate) fn raise_feature_revision(site: &SiteId, feature: &str) -> Statement {
    sql!(
        "INSERT INTO feature_revisions (site, feature, revision) VALUES ($1, $2, 1)
        ON CONFLICT (site, feature) DO UPDATE SET revision = feature_revisions.revision + 1",
        site,
        feature
    )
    .changing(site, ChangeTopic::Workspaces)
}

/// Makes the gateways load their workspaces' views and unread reviews again.
pub(crate) fn raise_views_revision(site: &SiteId) -> Statement {
    raise_feature_revision(site, VIEWS_FEATURE)
}
