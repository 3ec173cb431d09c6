//! Built-in and saved views with their counts.

use super::changes::CachedListIndexes;
use super::lists::open_list;
use super::store::SELECT_IDS;
use crate::api::{ApiCall, CallTo, FeatureHandlers};
use crate::error::DeskError;
use crate::feature_revisions::raise_views_revision;
use crate::site_records::SiteRecords;
use crate::store::DeskStore;
use crate::validate::normalize_name;
use frontdesk_core::ids::{AgentId, SiteId};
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
const VIEW_COLUMNS: &str = "id, name, query, account IS NULL";
const CHANGEABLE_VIEW: &str = "site = $1 AND id = $2 AND (account = $3 OR account IS NULL AND $4)";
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
    if request.shared && !call.caller.role.may_supervise() {
        return Err(DeskError::Forbidden("only a supervisor may share a view".into()));
    }

    let query = check_query(&call, &request.query.unwrap_or_default()).await?;
    let insert = sql!(
        "INSERT INTO saved_views (site, id, account, name, query)
        SELECT $1::text, $2::uuid, $3::uuid, $4::text, $5::text
        WHERE {MAX_SAVED_VIEWS} > (SELECT count(*) FROM saved_views
            WHERE site = $1 AND id <> $2 AND account IS NOT DISTINCT FROM $3)
        ON CONFLICT (site, id) DO UPDATE SET name = saved_views.name RETURNING {VIEW_COLUMNS}",
        call.site(),
        Uuid::from_bytes(std::array::from_fn(|n| call.random_bytes[n])),
        (!request.shared).then_some(call.caller.id),
        normalize_name(&request.name)?,
        query
    );
    let full = || ApiError::InvalidState(format!("{MAX_SAVED_VIEWS} views exist: delete one"));
    Ok(store_view_change(&call, insert).await?.ok_or_else(full)?)
}

async fn update_view(call: ApiCall, request: v1::UpdateViewRequest) -> Result<v1::View, DeskError> {
    let query = match &request.query {
        Some(query) => check_query(&call, query).await?,
        None => Value::Null,
    };
    let update = sql!(
        "UPDATE saved_views SET name = coalesce($5, name), query = coalesce($6, query)
        WHERE {CHANGEABLE_VIEW} RETURNING {VIEW_COLUMNS}",
        call.site(),
        request.view_id.parse::<Uuid>().ok(),
        call.caller.id,
        call.caller.role.may_supervise(),
        request.name.as_deref().map(normalize_name).transpose()?,
        query
    );
    store_view_change(&call, update).await?.ok_or(DeskError::NotFound("view"))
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
    Ok(v1::View {
        view_id: row.read::<Uuid>()?.to_string(),
        name: row.read()?,
        query: Some(row.read_json()?),
        shared: row.read()?,
        unresolved_count: 0,
    })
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
