//! Checks that the caller may see a customer, and lets the courier load a card about them.

use crate::customers::records::{CustomerView, load_customer_view};
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use frontdesk_conversation::MAX_LANGUAGE_BYTES;
use frontdesk_desk_core::customers::customer_cards::CustomerCardIdentity;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_card);
}

async fn get_card(
    call: ApiCall,
    request: v1::GetCardRequest,
) -> Result<v1::CustomerCard, DeskError> {
    if request.language.len() > MAX_LANGUAGE_BYTES {
        return Err(ApiError::invalid_field("language", "must be a tag such as pt-BR").into());
    }
    let view = load_customer_view(&call, &request.customer_id).await?;
    let site = call.desk.load_site_config(call.site()).await?;
    let card = site.active_customer_cards().find(|card| card.id.as_str() == request.name);
    call.audit(view.shown_record().id, json!({ "card": card.map(|card| &card.id) })).await?;
    let card = card.ok_or(DeskError::NotFound("card"))?.clone();

    let CustomerView::Stored(record) = &view else {
        return Ok(v1::CustomerCard { withheld: true, ..Default::default() });
    };
    let customer = CustomerCardIdentity::of_record(record);
    Ok(call.courier.webhooks.load_card(call.site(), card, customer, request.language).await?)
}
