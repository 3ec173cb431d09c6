//! The canned replies that agents save for themselves. No colleague reads or changes them.

use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use crate::shared::validate::normalize_name;
use frontdesk_core::ids::{ClientMsgId, VisitorId};
use frontdesk_core::{problem, size_limits};
use frontdesk_desk_core::shared::content_version::{NO_VERSION, content_version};
use frontdesk_desk_store::desk::{FeatureTables, PersonalData, Row, StoreResult};
use frontdesk_desk_store::{searched_texts, sql};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("canned_replies")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "canned_reply",
    "SELECT r.name || ' (' || a.email || ')', r.name || ' ' || r.markdown, NULL::uuid, '[]'
    FROM canned_replies r JOIN accounts a ON a.id = r.account WHERE r.site = $1"
)];

const MAX_OWN_REPLIES: u32 = 100;
const OWN_REPLIES: &str = "canned_replies WHERE site = $1 AND account = $2";

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(list_own_replies);
    handlers.add(set_own_reply);
    handlers.add(delete_own_reply);
}

async fn list_own_replies(
    call: ApiCall,
    request: v1::ListOwnCannedRepliesRequest,
) -> Result<v1::ListOwnCannedRepliesResponse, DeskError> {
    let select = sql!(
        "SELECT id, name, markdown FROM {OWN_REPLIES} ORDER BY name, id",
        call.site(),
        call.caller.id
    );
    let mut replies = call.desk.store.fetch_all(select, read_reply).await?;

    if let Some(id) = parse_optional("conversation_id", &request.conversation_id)? {
        let mut summary = call.read_summary(id).await?;
        // A forged email must not tell a limited agent the name of a hidden record.
        if !(call.caller.is_limited() && summary.reader_history.lacks_verified_message) {
            let visitor = VisitorId::from_uuid(summary.visitor.id);
            let record = call.desk.store.find_customer(call.site(), visitor).await?;
            if let Some(name) = record.as_ref().and_then(|record| record.corrected_name()) {
                summary.ticket.corrected_name = Some(name.into());
            }
        }

        let author = Some(&*call.caller.name);
        for reply in &mut replies {
            reply.text = summary.fill_placeholders(&reply.text.as_str().into(), author).to_string();
        }
    }
    Ok(v1::ListOwnCannedRepliesResponse { replies })
}

async fn set_own_reply(
    call: ApiCall,
    request: v1::SetOwnCannedReplyRequest,
) -> Result<v1::SetOwnCannedReplyResponse, DeskError> {
    let id: ClientMsgId = request.reply_id.parse()?;
    let text = request.text.trim();
    size_limits::OWN_CANNED_REPLY.check_text("text", text)?;
    if text.is_empty() {
        return Err(ApiError::invalid_field("text", "is empty").into());
    }

    let name = normalize_name(&request.name)?;
    let select = sql!(
        "SELECT id, name, markdown FROM {OWN_REPLIES} AND id = $3",
        call.site(),
        call.caller.id,
        id.as_str()
    );
    let old = call.desk.store.fetch_optional(select, read_reply).await?;
    let current = old.map_or(NO_VERSION.into(), |old| old.version);
    check_expected_version(&request.expected_version, &current, &content_version(&(&name, text)))?;

    let insert = sql!(
        "INSERT INTO canned_replies (site, account, id, name, markdown)
        SELECT $1::text, $2::uuid, $3::text, $4::text, $5::text
        WHERE {MAX_OWN_REPLIES} > (SELECT count(*) FROM {OWN_REPLIES} AND id <> $3)
        ON CONFLICT (site, account, id) DO UPDATE SET name = $4, markdown = $5 RETURNING id",
        call.site(),
        call.caller.id,
        id.as_str(),
        name,
        text,
    );
    if call.desk.store.transaction(vec![insert]).await?.is_empty() {
        return Err(DeskError::InvalidValue(problem::too_many_canned_replies(MAX_OWN_REPLIES)));
    }
    Ok(v1::SetOwnCannedReplyResponse {})
}

async fn delete_own_reply(
    call: ApiCall,
    request: v1::DeleteOwnCannedReplyRequest,
) -> Result<v1::DeleteOwnCannedReplyResponse, DeskError> {
    let delete = sql!(
        "DELETE FROM {OWN_REPLIES} AND id = $3",
        call.site(),
        call.caller.id,
        request.reply_id
    );
    call.desk.store.execute(delete).await?;
    Ok(v1::DeleteOwnCannedReplyResponse {})
}

fn read_reply(row: &mut Row) -> StoreResult<v1::CannedReply> {
    let reply_id = row.read()?;
    let name: String = row.read()?;
    let text: String = row.read()?;
    Ok(v1::CannedReply { version: content_version(&(&name, &text)), reply_id, name, text })
}
