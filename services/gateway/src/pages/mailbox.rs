//! `/mailbox/`: shows the emails that `frontdesk dev` would have sent, and takes emails from a
//! customer. It shows links for new passwords, so every request needs the key that `dev` prints. A
//! proxy can make a stranger look like a user of this machine, so no address is trusted.

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use crate::admission::small_bodies::read_limited_body;
use crate::pages::mailbox_page::{MailboxView, build_locked_page, build_mailbox_page};
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_desk_rpc::outgoing_email::DevEmailDraft;
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};
use serde::Deserialize;
use std::sync::Arc;

const KEY_COOKIE: &str = "frontdesk_mailbox";
const MAX_FORM_BYTES: usize = 48 * 1024;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct MailboxQuery {
    key: String,
    email: Option<u64>,
    new: bool,
    sent: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct MailboxForm {
    key: String,
    reply_to: Option<u64>,
    name: String,
    from: String,
    to: String,
    subject: String,
    text: String,
}

pub(crate) async fn serve_mailbox(
    State(shared): State<Arc<PagesState>>,
    Query(query): Query<MailboxQuery>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let key = mailbox_key(&shared)?;
    let cookies = headers.get_all(header::COOKIE).into_iter().filter_map(|v| v.to_str().ok());
    let cookies = cookies.flat_map(|line| line.split(';')).filter_map(|c| c.trim().split_once('='));
    let cookie_keys = cookies.filter(|(name, _)| *name == KEY_COOKIE).map(|(_, value)| value);
    // People paste the whole link into the form.
    let query_key = query.key.trim().rsplit('=').next();
    if !cookie_keys.chain(query_key).any(|given| is_same_key(given, key)) {
        return Ok((StatusCode::FORBIDDEN, build_locked_page()).into_response());
    }
    let notice = query.sent.then_some("Frontdesk has received your email. Look at the workspace.");
    let mut response = show_mailbox(&shared, &query, notice).await?;
    let cookie = format!("{KEY_COOKIE}={key}; Max-Age=2592000; HttpOnly; SameSite=Lax");
    response.headers_mut().extend(HeaderValue::from_str(&cookie).map(|v| (header::SET_COOKIE, v)));
    Ok(response)
}

/// The key must be in the form, so that no other page can send it with the cookie alone.
pub(crate) async fn serve_mailbox_form(
    State(shared): State<Arc<PagesState>>,
    body: Body,
) -> Result<Response, HttpError> {
    let key = mailbox_key(&shared)?;
    let form = parse_form::<MailboxForm>(&read_limited_body(body, MAX_FORM_BYTES).await?);
    let Some(form) = form.filter(|form| is_same_key(&form.key, key)) else {
        return Ok((StatusCode::FORBIDDEN, build_locked_page()).into_response());
    };

    let email = form.reply_to;
    let new = form.reply_to.is_none();
    let rejection = match submit_email(&shared, form).await {
        Ok(EmailReceipt::Rejected(reason)) => reason,
        Ok(_) => return Ok(Redirect::to("?sent=true").into_response()),
        Err(error) => error.to_string(),
    };
    let query = MailboxQuery { email, new, ..MailboxQuery::default() };
    let notice = format!("Not received: {rejection}");
    let page = show_mailbox(&shared, &query, Some(&notice)).await?;
    Ok((StatusCode::BAD_REQUEST, page).into_response())
}

fn mailbox_key(shared: &PagesState) -> Result<&str, ApiError> {
    shared.settings.mailbox_key.as_deref().ok_or_else(|| ApiError::NotFound("this page".into()))
}

/// Compares hashes, so the time reveals nothing about the key.
fn is_same_key(given: &str, key: &str) -> bool {
    digest(&SHA256, given.as_bytes()).as_ref() == digest(&SHA256, key.as_bytes()).as_ref()
}

/// A form has the encoding of a query.
pub(super) fn parse_form<T: serde::de::DeserializeOwned>(body: &[u8]) -> Option<T> {
    let uri = Uri::try_from([b"/?".as_slice(), body].concat()).ok()?;
    Query::<T>::try_from_uri(&uri).ok().map(|Query(form)| form)
}

async fn submit_email(shared: &PagesState, form: MailboxForm) -> Result<EmailReceipt, ApiError> {
    let MailboxForm { reply_to, name, from, to, subject, text, .. } = form;
    let draft = match reply_to {
        Some(number) => DevEmailDraft::Reply { number, text },
        None => {
            let from = parse_email_address(&from)?;
            let to = parse_email_address(&to)?;
            DevEmailDraft::New { name, from, to, subject, text }
        }
    };
    let courier = &shared.deps.courier;
    let (site, mime) = courier.outgoing_email.encode_dev_email(draft).await?;
    courier.incoming_email.receive_email(&site, RawEmail::from_bytes(mime)).await
}

async fn show_mailbox(
    shared: &PagesState,
    query: &MailboxQuery,
    notice: Option<&str>,
) -> Result<Response, ApiError> {
    let emails = shared.deps.courier.outgoing_email.list_dev_emails().await?;
    let sites = shared.deps.desk.list_site_configs().await?;
    let addresses = sites.iter().flat_map(|site| &site.email.addresses);
    let chosen = emails.iter().find(|email| Some(email.number) == query.email).or(emails.first());
    let view = MailboxView {
        key: mailbox_key(shared)?,
        now: shared.now(),
        emails: &emails,
        shown_email: chosen.filter(|_| !query.new),
        incoming_addresses: query.new.then(|| addresses.map(|a| a.address.as_str()).collect()),
        notice,
    };
    Ok(build_mailbox_page(&view))
}

pub(crate) fn parse_email_address(text: &str) -> Result<EmailAddress, ApiError> {
    let parsed = text.trim().parse::<EmailAddress>();
    parsed.map_err(|reason| ApiError::InvalidArgument(reason.to_string()))
}
