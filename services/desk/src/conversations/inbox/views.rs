//! Built-in and saved views with their counts.

use super::changes::CachedListIndexes;
use super::lists::open_list;
use super::store::SELECT_IDS;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::expected_version::{check_expected_version, stale_version_error};
use crate::shared::feature_revisions::raise_views_revision;
use crate::shared::site_records::SiteRecords;
use crate::shared::store::DeskStore;
use crate::shared::validate::normalize_name;
use frontdesk_conversation::COLLABORATOR_REJECTION;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::rejection;
use frontdesk_desk_core::shared::content_version::content_version;
use frontdesk_desk_rpc::desk_api::AgentsListViews;
use frontdesk_desk_rpc::list_requests::{check_lasting_query, sorting_from_proto};
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, Value, as_json, as_list};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1::{self, ListConversationsRequest, ListOrder, ListedState};
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;
use uuid::Uuid;

/// For each account, and shared.
const MAX_SAVED_VIEWS: u32 = 20;
const VIEW_COLUMNS: &str = "id, name, query, account IS NULL, author";
const CHANGEABLE_VIEW: &str =
    "site = $1 AND id = $2 AND (account = $3 OR account IS NULL AND ($4 OR author = $3))";
/// Id, state, assignee, mentioned agent and order.
const BUILT_IN_VIEWS: [(&str, ListedState, &str, &str, ListOrder); 5] = [
    ("mine", ListedState::Open, "me", "", ListOrder::Activity),
    ("unassigned", ListedState::Open, "none", "", ListOrder::Waiting),
    ("mentions", ListedState::Unspecified, "", "me", ListOrder::Unspecified),
    ("snoozed", ListedState::Snoozed, "", "", ListOrder::Waking),
    ("all", ListedState::Open, "", "", ListOrder::Activity),
];

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<CachedListIndexes>) {
    handlers.add(list_views);
    handlers.add_idempotent(create_view);
    handlers.add(update_view);
    handlers.add(delete_view);
}

pub(crate) async fn load_list_views(
    desk: &SiteRecords,
    site: &SiteId,
    agents: &[AgentId],
) -> Result<AgentsListViews, DeskError> {
    let built_in = BUILT_IN_VIEWS.map(|(id, state, assignee, mentioned, order)| {
        let query = ListConversationsRequest {
            state: state.into(),
            assignee: assignee.into(),
            mentioned: mentioned.into(),
            order: order.into(),
            ..Default::default()
        };
        (None, v1::View { view_id: id.into(), query: Some(query), ..Default::default() })
    });

    let select = sql!(
        "SELECT account, {VIEW_COLUMNS} FROM saved_views WHERE site = $1
            AND (account IS NULL OR account = ANY(ARRAY({SELECT_IDS} ($2::text::json))))
        ORDER BY name, id",
        site,
        as_json(&agents)
    );
    let read = |row: &mut Row| Ok((row.read::<Option<AgentId>>()?, read_view(row)?));
    let mut views: Vec<(Option<AgentId>, v1::View)> = Vec::from(built_in);
    views.extend(desk.store.fetch_all(select, read).await?);

    let unread_reviews = match desk.load_site_config(site).await?.scorecards[..] {
        [] => None,
        _ => Some(desk.store.count_unread_reviews(site, agents).await?),
    };
    Ok(AgentsListViews { views, unread_reviews })
}

async fn list_views(
    call: CallTo<CachedListIndexes>,
    _: v1::ListViewsRequest,
) -> Result<v1::ListViewsResponse, DeskError> {
    let caller = AgentId::from_uuid(call.caller.id);
    let mut answer = load_list_views(&call.desk, call.site(), &[caller]).await?.of_agent(caller);

    let mut index = call.feature.lock_current_index(&call.desk.store, call.site()).await?;
    for view in &mut answer.views {
        let list = match open_list(&call, view.query.get_or_insert_default()).await {
            // The site has deleted the view's priority.
            Err(DeskError::Api(ApiError::InvalidFields(_))) => continue,
            list => list?,
        };
        view.unresolved_count = match &mut index {
            Some(index) => {
                let mut open =
                    index.open_list(caller, &list.filter, sorting_from_proto(list.order));
                index.count_rows(&mut open)
            }
            None => list.count_unresolved().await?,
        };
    }
    Ok(answer)
}

/// Returns the view, if the statement returns one.
async fn store_view_change(call: &ApiCall, change: Statement) -> StoreResult<Option<v1::View>> {
    let statements = vec![change, raise_views_revision(call.site())];
    call.desk.store.transaction(statements).await?.first_mut().map(read_view).transpose()
}

async fn create_view(call: ApiCall, request: v1::CreateViewRequest) -> Result<v1::View, DeskError> {
    if request.shared {
        check_may_share(&call)?;
    }

    let query = check_query(&call, &request.query.unwrap_or_default()).await?;
    let insert = sql!(
        "INSERT INTO saved_views (site, id, account, name, query, author)
        SELECT $1::text, $2::uuid, $3::uuid, $4::text, $5::text, $6::uuid
        WHERE {MAX_SAVED_VIEWS} > (SELECT count(*) FROM saved_views
            WHERE site = $1 AND id <> $2 AND account IS NOT DISTINCT FROM $3)
        ON CONFLICT (site, id) DO UPDATE SET name = saved_views.name RETURNING {VIEW_COLUMNS}",
        call.site(),
        Uuid::from_bytes(std::array::from_fn(|n| call.random_bytes[n])),
        (!request.shared).then_some(call.caller.id),
        normalize_name(&request.name)?,
        query,
        call.caller.id
    );
    Ok(store_view_change(&call, insert).await?.ok_or_else(too_many_views)?)
}

fn too_many_views() -> ApiError {
    ApiError::InvalidState(format!("{MAX_SAVED_VIEWS} views {}", rejection::TOO_MANY_EXIST))
}

/// A collaborator changes nothing that the team works with.
fn check_may_share(call: &ApiCall) -> Result<(), DeskError> {
    if call.caller.role == UserRole::Collaborator {
        return Err(DeskError::Forbidden(COLLABORATOR_REJECTION.into()));
    }
    Ok(())
}

/// Checks that the view fits among the shared ones, or among those of the account that gets it.
async fn check_room_for_view(
    call: &ApiCall,
    view: Option<Uuid>,
    is_shared: bool,
) -> Result<(), DeskError> {
    let count = sql!(
        "SELECT count(*) FROM saved_views v JOIN saved_views other ON other.site = v.site
        WHERE v.site = $1 AND v.id = $2 AND other.id <> v.id
            AND CASE WHEN $4 THEN other.account IS NULL
                ELSE other.account = coalesce(v.account, v.author, $3) END",
        call.site(),
        view,
        call.caller.id,
        is_shared
    );
    if call.desk.store.fetch_one(count, Row::read::<u32>).await? >= MAX_SAVED_VIEWS {
        return Err(too_many_views().into());
    }
    Ok(())
}

async fn update_view(call: ApiCall, request: v1::UpdateViewRequest) -> Result<v1::View, DeskError> {
    let query = match &request.query {
        Some(query) => check_query(&call, query).await?,
        None => Value::Null,
    };
    let checked = check_view_version(&call, &request).await?;
    if request.shared == Some(true) {
        check_may_share(&call)?;
    }
    if let Some(is_shared) = request.shared {
        check_room_for_view(&call, request.view_id.parse().ok(), is_shared).await?;
    }

    let update = sql!(
        "UPDATE saved_views SET name = coalesce($5, name), query = coalesce($6, query),
            author = coalesce(author, account),
            account = CASE WHEN coalesce($8, account IS NULL) THEN NULL
                ELSE coalesce(account, author, $3) END
        WHERE {CHANGEABLE_VIEW} AND name || query = coalesce($7, name || query)
        RETURNING {VIEW_COLUMNS}",
        call.site(),
        request.view_id.parse::<Uuid>().ok(),
        call.caller.id,
        call.caller.role.may_supervise(),
        request.name.as_deref().map(normalize_name).transpose()?,
        query,
        checked,
        request.shared
    );
    match store_view_change(&call, update).await? {
        Some(view) => Ok(view),
        None if checked.is_some() => Err(stale_version_error().into()),
        None => Err(DeskError::NotFound("view")),
    }
}

/// Returns the stored name and query as one text, if the request names a version. The update compares
/// that text, so that no colleague's change gets between it and this check.
async fn check_view_version(
    call: &ApiCall,
    request: &v1::UpdateViewRequest,
) -> Result<Option<String>, DeskError> {
    if request.expected_version.is_empty() {
        return Ok(None);
    }

    let select = sql!(
        "SELECT name || query, {VIEW_COLUMNS} FROM saved_views WHERE {CHANGEABLE_VIEW}",
        call.site(),
        request.view_id.parse::<Uuid>().ok(),
        call.caller.id,
        call.caller.role.may_supervise()
    );
    let read = |row: &mut Row| Ok((row.read::<String>()?, read_view(row)?));
    let found = call.desk.store.fetch_optional(select, read).await?;
    let (stored, old) = found.ok_or(DeskError::NotFound("view"))?;

    let name = request.name.as_ref().unwrap_or(&old.name);
    let query = request.query.as_ref().or(old.query.as_ref());
    let next = content_version(&(name, query, request.shared.unwrap_or(old.shared)));
    check_expected_version(&request.expected_version, &old.version, &next)?;
    Ok(Some(stored))
}

async fn delete_view(
    call: ApiCall,
    request: v1::DeleteViewRequest,
) -> Result<v1::DeleteViewResponse, DeskError> {
    let delete = sql!(
        "DELETE FROM saved_views WHERE {CHANGEABLE_VIEW}",
        call.site(),
        request.view_id.parse::<Uuid>().ok(),
        call.caller.id,
        call.caller.role.may_supervise()
    );
    store_view_change(&call, delete.or_missing("view")).await?;
    Ok(v1::DeleteViewResponse {})
}

/// Returns the query as it is stored.
async fn check_query(call: &ApiCall, query: &ListConversationsRequest) -> Result<Value, DeskError> {
    open_list(call, query).await?;
    check_lasting_query(query)?;
    Ok(as_json(query))
}

fn read_view(row: &mut Row) -> StoreResult<v1::View> {
    let view = v1::View {
        view_id: row.read::<Uuid>()?.to_string(),
        name: row.read()?,
        query: Some(row.read_json()?),
        shared: row.read()?,
        author_id: row.read::<Option<Uuid>>()?.map(|id| id.to_string()).unwrap_or_default(),
        ..Default::default()
    };
    Ok(v1::View { version: content_version(&(&view.name, &view.query, view.shared)), ..view })
}

impl DeskStore {
    /// Leaves out agents who have none. It stands here because `reviews` builds on this feature.
    async fn count_unread_reviews(
        &self,
        site: &SiteId,
        agents: &[AgentId],
    ) -> StoreResult<BTreeMap<AgentId, u32>> {
        let count = sql!(
            "SELECT agent, count(*) FROM reviews
            WHERE site = $1 AND agent = ANY($2) AND is_unread GROUP BY agent",
            site,
            as_list(agents)
        );
        let read = |row: &mut Row| Ok((row.read::<AgentId>()?, row.read::<u32>()?));
        Ok(self.fetch_all(count, read).await?.into_iter().collect())
    }
}
