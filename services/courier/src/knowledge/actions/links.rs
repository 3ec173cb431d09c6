//! The links that confirm an action where a channel has no buttons. A link is made while its message
//! leaves, and must never be stored: the staff, webhooks and quotations read the journal.

use super::has_released_address;
use crate::CourierContext;
use frontdesk_conversation::Command;
use frontdesk_conversation::content::payment_cards::mask_card_numbers;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::knowledge::actions::{ActionForm, ActionPage, ActionProposal};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::link_secret::build_password_token;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

fn secret_purpose(conversation: ConversationId, ask_seq: Seq) -> String {
    format!("action link {conversation} {ask_seq}")
}

/// The secret has the shape that incoming email overwrites.
pub(crate) fn build_action_link(
    context: &CourierContext,
    conversation: ConversationId,
    ask_seq: Seq,
) -> Result<String, ApiError> {
    let url = context
        .settings
        .url_for_links()
        .ok_or_else(|| ApiError::unavailable("no public URL yet"))?;
    let secret = context.store.keyring().derive_secret(&secret_purpose(conversation, ask_seq));
    Ok(format!(
        "{}/v1/actions/{conversation}/{}",
        url.trim_end_matches('/'),
        build_password_token(&secret)
    ))
}

fn is_secret_of(
    context: &CourierContext,
    conversation: ConversationId,
    ask_seq: Seq,
    secret: &str,
) -> bool {
    let accepted =
        context.store.keyring().derive_accepted_secrets(&secret_purpose(conversation, ask_seq));
    // The time for comparing hashes tells nothing about the secret.
    accepted.iter().any(|own| hash_secret(&build_password_token(own)) == hash_secret(secret))
}

/// Changes nothing without a form.
pub(crate) async fn answer_action_link(
    context: &CourierContext,
    conversation: ConversationId,
    secret: &str,
    form: Option<ActionForm>,
) -> Result<ActionPage, ApiError> {
    let Some(summary) = context.find_summary(conversation).await? else {
        return Ok(ActionPage::Ended);
    };
    let pending = summary.ticket.action.as_deref().filter(|pending| {
        pending.may_be_confirmed(context.clock.now())
            && is_secret_of(context, conversation, pending.ask_seq(), secret)
    });
    let Some(pending) = pending else { return Ok(ActionPage::Ended) };

    let proposal = pending.proposal();
    if has_released_address(context, &summary, proposal.customer()).await? {
        return Ok(ActionPage::Ended);
    }
    let site = context.desk.find_site_config(&summary.site).await?;
    let site = site.filter(|site| {
        let action = site.find_action(proposal.action.as_str());
        site.rules.assistant.enabled
            && action.is_some_and(|action| action.is_unchanged_since(proposal))
    });
    let Some(site) = site else { return Ok(ActionPage::Ended) };

    let invalid = form.as_ref().map(|form| find_invalid_values(proposal, form)).unwrap_or_default();
    let Some(form) = form.filter(|_| invalid.is_empty()) else {
        let proposal = Box::new(proposal.clone());
        return Ok(ActionPage::Open { site_title: site.title.clone(), proposal, invalid });
    };
    let form = form.into_iter().map(|(name, text)| (name.into(), text.into())).collect();
    let command = Command::ConfirmActionByLink { ask_seq: pending.ask_seq(), form };
    match context.submit_command(conversation, Origin::System, command).await {
        Ok(_) => Ok(ActionPage::Confirmed { language: proposal.language.clone() }),
        Err(ApiError::InvalidState(_)) => Ok(ActionPage::Ended),
        Err(error) => Err(error),
    }
}

/// A card number must not be stored, and a masked one is not what the customer has confirmed.
fn find_invalid_values(proposal: &ActionProposal, form: &ActionForm) -> Vec<String> {
    let mut invalid = Vec::new();
    for field in proposal.fields.iter().filter(|field| field.is_missing()) {
        let text = form.get(&field.name).map_or("", String::as_str);
        let mut masked = Arc::<str>::from(text);
        mask_card_numbers(&mut masked);
        if *masked != *text || !field.clone().set_typed_text(text) {
            invalid.push(field.name.clone());
        }
    }
    invalid
}
