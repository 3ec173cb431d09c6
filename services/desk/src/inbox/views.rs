//! Built-in and saved views with their counts.

use super::open_list;
use crate::api::{Call, Handlers};
use crate::error::DeskError;
use crate::validate::normalize_name;
use frontdesk_proto::v1::{self, ListConversationsRequest, ListOrder, ListedState};
use frontdesk_rpc::ApiError;
use frontdesk_store::desk::{Row, StoreResult, Value, as_json};
use frontdesk_store::sql;
use uuid::Uuid;

/// For each account, and shared. Counting one takes about a millisecond for 10,000 open
/// conversations.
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

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(list_views);
    handlers.add_idempotent(create_view);
    handlers.add(update_view);
    handlers.add(delete_view);
}

async fn list_views(
    call: Call,
    _: v1::ListViewsRequest,
) -> Result<v1::ListViewsResponse, DeskError> {
    let built_in = BUILT_IN_VIEWS.map(|(id, state, assignee, mentioned, order)| {
        let query = ListConversationsRequest {
            state: state.into(),
            assignee: assignee.into(),
            mentioned: mentioned.into(),
            order: order.into(),
            ..Default::default()
        };
        v1::View { view_id: id.into(), query: Some(query), ..Default::default() }
    });

    let select = sql!(
        "SELECT {VIEW_COLUMNS} FROM saved_views
        WHERE site = $1 AND (account = $2 OR account IS NULL) ORDER BY name, id",
        call.site(),
        call.caller.id
    );
    let mut views = Vec::from(built_in);
    views.extend(call.desk.store.fetch_all(select, read_view).await?);

    for view in &mut views {
        view.unresolved_count = match open_list(&call, view.query.get_or_insert_default()).await {
            // The site has deleted the view's priority.
            Err(DeskError::Api(ApiError::InvalidFields(_))) => 0,
            list => list?.count_unresolved().await?,
        };
    }

    let unread_reviews = match call.desk.load_site_config(call.site()).await?.scorecards[..] {
        [] => None,
        _ => Some(call.desk.store.count_unread_reviews(call.site(), call.caller.id).await?),
    };
    Ok(v1::ListViewsResponse { views, unread_reviews })
}

async fn create_view(call: Call, request: v1::CreateViewRequest) -> Result<v1::View, DeskError> {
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
    Ok(call.desk.store.fetch_optional(insert, read_view).await?.ok_or_else(full)?)
}

async fn update_view(call: Call, request: v1::UpdateViewRequest) -> Result<v1::View, DeskError> {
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
    Ok(call.desk.store.fetch_one(update.or_missing("view"), read_view).await?)
}

async fn delete_view(
    call: Call,
    request: v1::DeleteViewRequest,
) -> Result<v1::DeleteViewResponse, DeskError> {
    let delete = sql!(
        "DELETE FROM saved_views WHERE {CHANGEABLE_VIEW}",
        call.site(),
        request.view_id.parse::<Uuid>().ok(),
        call.caller.id,
        call.caller.role.may_supervise()
    );
    call.desk.store.execute(delete.or_missing("view")).await?;
    Ok(v1::DeleteViewResponse {})
}

/// Returns the query as it is stored.
async fn check_query(call: &Call, query: &ListConversationsRequest) -> Result<Value, DeskError> {
    open_list(call, query).await?;
    if !query.customer_id.is_empty()
        || query.changed_since.is_some()
        || !query.page_token.is_empty()
    {
        let reason = "must not have page_token, customer_id or changed_since";
        return Err(ApiError::invalid_field("query", reason).into());
    }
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
