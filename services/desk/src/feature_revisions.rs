//! The revisions by which a feature makes all open workspaces of a site load its data again.
//! `inbox` reads them, and pushes them with the changes of the lists.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::list_requests::VIEWS_FEATURE;
use frontdesk_desk_store::desk::Statement;
use frontdesk_desk_store::sql;

/// A method that does this often needs `BUDGET_BROADCASTS`.
pub(crate) fn raise_feature_revision(site: &SiteId, feature: &str) -> Statement {
    sql!(
        "INSERT INTO feature_revisions (site, feature, revision) VALUES ($1, $2, 1)
        ON CONFLICT (site, feature) DO UPDATE SET revision = feature_revisions.revision + 1",
        site,
        feature
    )
}

/// Makes the gateways load their workspaces' views and unread reviews again.
pub(crate) fn raise_views_revision(site: &SiteId) -> Statement {
    raise_feature_revision(site, VIEWS_FEATURE)
}
