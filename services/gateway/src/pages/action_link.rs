//! The page on which a customer confirms an action, if her channel has no buttons. Only `POST`
//! changes anything, because email scanners and messengers open links.

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::read_limited_body;
use crate::pages::mailbox::parse_form;
use crate::pages::plain_page::build_plain_page;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use frontdesk_conversation::content::messages::markdown_to_html;
use frontdesk_conversation::{ActionField, ActionLinkTexts};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::Resource;
use frontdesk_desk_core::knowledge::actions::{ActionForm, ActionPage, ActionProposal};
use maud::{Html, html};
use std::sync::Arc;

pub(super) const ACTION_LINK_PATH: &str = "/v1/actions/{conversation}/{secret}";
const MAX_FORM_BYTES: usize = 16 * 1024;

pub(crate) async fn serve_action_link(
    State(shared): State<Arc<PagesState>>,
    Extension(peer): Extension<PeerAddress>,
    Path((conversation, secret)): Path<(String, String)>,
    method: Method,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    shared.limiter.spend(Resource::HelpRequests, &peer.anonymous_requester(), 1)?;
    let conversation: ConversationId = conversation.parse()?;
    let body = read_limited_body(body, MAX_FORM_BYTES).await?;
    let form: ActionForm = parse_form(&body).unwrap_or_default();

    let submitted = (method == Method::POST).then(|| form.clone());
    let call = shared.deps.courier.webhooks.use_action_link(conversation, secret, submitted);
    let (status, page) = match call.await? {
        ActionPage::Open { site_title, proposal, invalid } => {
            let status = if invalid.is_empty() { StatusCode::OK } else { StatusCode::BAD_REQUEST };
            (status, build_form_page(&site_title, &proposal, &form, &invalid))
        }
        ActionPage::Confirmed { language } => {
            let texts = ActionLinkTexts::for_language(&language);
            (StatusCode::OK, build_notice_page(&texts, texts.confirmed))
        }
        ActionPage::Ended => {
            let accepted =
                headers.get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
            let language = accepted.and_then(|all| all.split([',', ';']).next());
            let texts = ActionLinkTexts::for_language(language.unwrap_or_default());
            (StatusCode::GONE, build_notice_page(&texts, texts.ended))
        }
    };

    // The team's text may link to another website, which must not learn the secret.
    let privacy = [(header::CACHE_CONTROL, "no-store"), (header::REFERRER_POLICY, "no-referrer")];
    Ok((status, privacy, page).into_response())
}

fn build_form_page(
    site_title: &str,
    proposal: &ActionProposal,
    typed: &ActionForm,
    invalid: &[String],
) -> Response {
    let texts = ActionLinkTexts::for_language(&proposal.language);
    let body = html! {
        main class="card alone stack" dir="auto" {
            h1 { (site_title) }
            div { (Html::from_already_escaped(markdown_to_html(&proposal.to_markdown()))) }
            form method="post" {
                @for field in proposal.fields.iter().filter(|field| field.is_missing()) {
                    (build_field(field, typed))
                    @if invalid.contains(&field.name) {
                        p class="notice" role="alert" { (texts.invalid_value) }
                    }
                }
                button { (texts.confirm) }
            }
        }
    };
    build_plain_page(texts.language, texts.confirm, &body)
}

fn build_field(field: &ActionField, typed: &ActionForm) -> Html {
    let text = typed.get(&field.name).map_or("", String::as_str);
    let choices = field.choices();
    html! {
        label {
            (field.label)
            @if choices.is_empty() {
                input name=(field.name) value=(text) required;
            } @else {
                select name=(field.name) required {
                    option value="" {}
                    @for (value, label) in &choices {
                        option value=(value) selected[value == text] { (label) }
                    }
                }
            }
        }
    }
}

fn build_notice_page(texts: &ActionLinkTexts, heading: &str) -> Response {
    let body = html! {
        main class="card alone stack" dir="auto" {
            h1 { (heading) }
            p { (texts.result_follows) }
        }
    };
    build_plain_page(texts.language, heading, &body)
}
