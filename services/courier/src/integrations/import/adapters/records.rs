//! Builds the records and previews of all adapters.

use super::lenient_json::LenientJson as _;
use super::rich_text::{OldText, convert_placeholders, file_at, prepare_article, prepare_message};
use crate::integrations::import::adapter::ImportSourceResult;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_desk_rpc::import_sources::{ImportSourcePage, ImportSourceRecords};
use frontdesk_proto::v1;
use frontdesk_proto::v1::customer_attribute::Value as AttributeValue;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_runtime::tasks::spawn_blocking;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeSet, HashMap};
use url::Url;

const UNDELIVERED: &str = "This reply was not delivered:";

/// A message whose text is not converted yet.
pub(super) type OldMessage = (v1::ImportedMessage, OldText);

pub(super) struct OldArticle {
    pub(super) external_id: String,
    pub(super) staff_only: bool,
    pub(super) position: u32,
    /// The original comes first.
    pub(super) texts: Vec<OldArticleText>,
}

pub(super) struct OldArticleText {
    /// Such as `pt-BR`.
    pub(super) locale: String,
    pub(super) title: String,
    pub(super) category: String,
    pub(super) body: OldText,
    pub(super) draft: bool,
    /// Its address or path in the old help centre. A draft may have none.
    pub(super) url: String,
}

/// Makes an id of the old desk unique among all desks.
pub(super) fn qualify_id(login: &v1::ImportLogin, id: &Value) -> String {
    let host = login.url.rsplit("://").next().unwrap_or_default();
    match (login.source(), id.text()) {
        (_, id) if id.is_empty() => id,
        (v1::ImportSource::Chatwoot, id) => format!("chatwoot:{host}:{}:{id}", login.user),
        (v1::ImportSource::Intercom, id) => format!("intercom:{host}:{id}"),
        (v1::ImportSource::HelpScout, id) => format!("helpscout:{host}:{id}"),
        (_, id) => format!("zendesk:{host}:{id}"),
    }
}

/// The old desk's id ties a contact to their conversations where nothing else identifies them.
pub(super) fn identify_customer(
    login: &v1::ImportLogin,
    contact_id: &Value,
    mut customer: v1::CustomerReference,
) -> v1::CustomerReference {
    let owns_address = !customer.email.is_empty() && customer.email_verified != Some(false);
    if !owns_address && customer.external_id.is_empty() && !contact_id.is_null() {
        customer.customer_id = contact_visitor_id(login, contact_id);
    }
    customer
}

fn contact_visitor_id(login: &v1::ImportLogin, contact_id: &Value) -> String {
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&Sha256::digest(qualify_id(login, contact_id))[..16]);
    uuid::Builder::from_custom_bytes(bytes).into_uuid().to_string()
}

/// The record also takes the visitor of the contact's unverified chats. Like a merge, this changes
/// only what the staff sees and erases. An account never gains an unverified address's emails.
pub(super) fn customer_record(
    login: &v1::ImportLogin,
    contact_id: &Value,
    mut record: v1::ImportedCustomer,
) -> ImportSourceRecords {
    if let Some(customer) = &mut record.customer
        && !contact_id.is_null()
    {
        customer.customer_id = contact_visitor_id(login, contact_id);
        customer.email_verified.get_or_insert(customer.external_id.is_empty());
    }
    single_record(Record::Customer(record))
}

/// Outside an email, a visitor may only have typed the address.
pub(super) fn address_verification(channel: &str) -> Option<bool> {
    (channel != "email").then_some(false)
}

pub(super) fn single_record(record: Record) -> ImportSourceRecords {
    ImportSourceRecords {
        records: vec![v1::ImportRecord { record: Some(record) }],
        problems: Vec::new(),
    }
}

pub(super) fn left_out(reason: &str) -> ImportSourceRecords {
    ImportSourceRecords { records: Vec::new(), problems: vec![format!("left out: {reason}")] }
}

/// Parsing a large text would hold up the chats on this thread.
async fn convert_aside(
    login: &v1::ImportLogin,
    convert: impl FnOnce(&Url) -> ImportSourceRecords + Send + 'static,
) -> ImportSourceResult<ImportSourceRecords> {
    let base =
        Url::parse(&login.url).map_err(|error| ImportSourceFailure::Unusable(error.to_string()))?;
    let converted = spawn_blocking(move || convert(&base)).await;
    converted.map_err(|_| ImportSourceFailure::Unusable("cannot convert a text".into()))
}

pub(super) async fn conversation_record(
    login: &v1::ImportLogin,
    mut conversation: v1::ImportedConversation,
    messages: Vec<OldMessage>,
) -> ImportSourceResult<ImportSourceRecords> {
    convert_aside(login, move |base| {
        for (mut message, text) in messages {
            text.fill_message(&mut message, base);
            if !message.text.is_empty() || !message.files.is_empty() {
                conversation.messages.push(message);
            }
        }
        if conversation.messages.is_empty() {
            return left_out("it has no messages");
        }

        conversation.fields.retain(|_, value| !value.is_empty());
        single_record(Record::Conversation(conversation))
    })
    .await
}

pub(super) async fn canned_reply_record(
    login: &v1::ImportLogin,
    name: String,
    text: OldText,
) -> ImportSourceResult<ImportSourceRecords> {
    convert_aside(login, move |base| {
        let text = convert_placeholders(&text.to_markdown(base, prepare_message));
        if text.is_empty() {
            return left_out("it has no text");
        }

        let has_placeholder = text.contains("{{") || text.contains("{%");
        let mut converted = single_record(Record::CannedReply(v1::ImportedCannedReply {
            name,
            text,
            overwrite: false,
        }));
        if has_placeholder {
            converted.problems.push("an unknown placeholder remains as text".into());
        }
        converted
    })
    .await
}

pub(super) async fn article_record(
    login: &v1::ImportLogin,
    old: OldArticle,
) -> ImportSourceResult<ImportSourceRecords> {
    convert_aside(login, move |base| convert_article(old, base)).await
}

/// The old desk orders categories, and articles within each. A site has one order for both.
pub(super) fn article_position(of_category: &Value, in_category: &Value) -> u32 {
    const PLACES: u32 = 10_000;
    let place = |position: &Value| position.number().unwrap_or(0).min(PLACES - 1);
    place(of_category) * PLACES + place(in_category) + 1
}

fn convert_article(old: OldArticle, base: &Url) -> ImportSourceRecords {
    let mut article = v1::Article {
        staff_only: old.staff_only.then_some(true),
        position: old.position,
        ..Default::default()
    };
    let mut old_paths = Vec::new();
    let mut pictures = BTreeSet::new();
    let mut problems = Vec::new();
    for text in old.texts {
        let url = base.join(&text.url).ok().filter(|_| !text.url.is_empty());
        old_paths.extend(url.as_ref().map(|url| url.path().to_owned()));

        let language = text.locale.split(['-', '_']).next().unwrap_or_default().to_lowercase();
        if article.texts.iter().any(|known| known.language == language) {
            problems.push(format!("left out the text in {}: a language has one text", text.locale));
            continue;
        }

        let base = url.as_ref().unwrap_or(base);
        pictures.extend(text.body.find_pictures(base));
        article.texts.push(v1::ArticleText {
            language,
            title: text.title,
            category: text.category,
            body: text.body.to_markdown(base, prepare_article),
            draft: text.draft,
            ..Default::default()
        });
    }

    if pictures.iter().any(|url: &Url| !url.has_host()) {
        problems.push("left out a picture that has a data: address".into());
        pictures.retain(Url::has_host);
    }
    let record = Record::Article(v1::ImportedArticle {
        external_id: old.external_id,
        article: Some(article),
        old_paths,
        pictures: pictures.iter().map(|url| file_at(url.as_str())).collect(),
    });
    ImportSourceRecords { problems, ..single_record(record) }
}

/// For a desk in which a company is only a name in the records of customers.
pub(super) fn list_company_names(
    customers: ImportSourcePage,
    name_pointer: &str,
) -> ImportSourcePage {
    let names = customers.items.iter().filter_map(|item| item.pointer(name_pointer)?.as_str());
    let names = BTreeSet::from_iter(names.filter(|name| !name.is_empty()));
    let items = names.into_iter().map(|name| json!({ "id": name })).collect();
    ImportSourcePage { items, ..customers }
}

pub(super) fn named_company_record(login: &v1::ImportLogin, name: &Value) -> ImportSourceRecords {
    single_record(Record::Company(v1::ImportedCompany {
        external_id: qualify_id(login, name),
        name: name.text(),
        ..Default::default()
    }))
}

/// Adds the size and the type that the old desk states, each in its own words.
pub(super) fn describe_file(file: v1::ImportedFile, stated: &Value) -> v1::ImportedFile {
    let size = ["size", "filesize", "file_size"].into_iter().find_map(|key| stated[key].number());
    let media_type = stated["content_type"].text_or(&stated["mimeType"]);
    v1::ImportedFile { size_bytes: size.unwrap_or(0), media_type, ..file }
}

pub(super) fn convert_file(name: &Value, url: &Value, stated: &Value) -> v1::ImportedFile {
    let file = v1::ImportedFile { name: name.text(), url: url.text(), ..Default::default() };
    describe_file(file, stated)
}

/// The customer has never seen such a reply. As a note, it stays readable and answers nothing.
pub(super) fn mark_as_undelivered((message, text): OldMessage) -> OldMessage {
    let text = match text {
        OldText::Html(html) => OldText::Html(format!("<p>{UNDELIVERED}</p>{html}")),
        OldText::Verbatim(text) => OldText::Verbatim(format!("{UNDELIVERED}\n\n{text}")),
    };
    (v1::ImportedMessage { note: true, ..message }, text)
}

/// Reads `name` and `email`. The old desk may have forgotten both.
pub(super) fn convert_agent(person: &Value) -> v1::ImportedAgent {
    let name = person["name"].text_or(&person["email"]);
    let name = if name.is_empty() { "Support".into() } else { name };
    v1::ImportedAgent { name, email: person["email"].text(), bot: false }
}

/// A conversation has one customer, so the message of a person in Cc begins with their name.
pub(super) fn name_other_writer(person: &Value, html: &str) -> String {
    let name = person["name"].text_or(&person["email"]);
    if name.is_empty() || html.is_empty() {
        return html.into();
    }
    maud::html! { p { (name) ":" } }.into_string() + html
}

/// The minutes of the priorities that a new site has.
pub(super) fn priority_minutes(priority: &Value) -> i32 {
    match priority.as_str() {
        Some("urgent") => 240,
        Some("high" | "priority") => 60,
        Some("low") => -60,
        _ => 0,
    }
}

pub(super) fn convert_fields(fields: &Value) -> HashMap<String, String> {
    fields.entries().map(|(key, value)| (key.clone(), value.text())).collect()
}

/// Takes all `custom` fields, and those fields of `record` that `standard_keys` names.
pub(super) fn convert_attributes(
    custom: &Value,
    record: &Value,
    standard_keys: &[&str],
) -> HashMap<String, v1::CustomerAttribute> {
    let standard = record.entries().filter(|(key, _)| standard_keys.contains(&key.as_str()));
    let filled = standard.chain(custom.entries()).filter(|(_, value)| !value.text().is_empty());
    HashMap::from_iter(filled.map(|(key, value)| {
        let value = match (value.as_bool(), value.as_f64()) {
            (Some(flag), _) => AttributeValue::Flag(flag),
            // A long id would lose its last digits.
            (_, Some(number)) if number.abs() < 1e15 => AttributeValue::Number(number),
            _ => AttributeValue::Text(value.text()),
        };
        (key.clone(), v1::CustomerAttribute { value: Some(value) })
    }))
}

/// An agent has `name` and `email`, and an inbox `id` and `name`.
pub(super) fn build_preview(
    totals: &[(ImportKind, Option<u32>)],
    agents: &[Value],
    inboxes: &[Value],
) -> v1::ImportPreview {
    let mapping = |key, name| v1::ImportMapping { key, name, ..Default::default() };
    let counts = totals.iter().filter(|(_, total)| total.is_some()).map(|(kind, total)| {
        v1::ImportCount { kind: kind.to_string(), total: *total, ..Default::default() }
    });
    let agents =
        agents.iter().map(|one| mapping(one["email"].text_or(&one["name"]), one["name"].text()));
    let inboxes = inboxes.iter().map(|one| mapping(one["id"].text(), one["name"].text()));
    v1::ImportPreview {
        counts: counts.collect(),
        agents: agents.collect(),
        inboxes: inboxes.collect(),
    }
}
