//! Reads Intercom's REST API.

use super::credentials::{bearer_credential, header_credential};
use super::lenient_json::LenientJson as _;
use super::paging::{
    PagedList, default_if_missing, encode_cursor, get_or_null, next_numbered_page, without_fields,
};
use super::records::{
    OldArticle, OldArticleText, OldMessage, address_verification, article_position, article_record,
    build_preview, canned_reply_record, conversation_record, convert_agent, convert_attributes,
    convert_fields, convert_file, customer_record, identify_customer, name_other_writer,
    priority_minutes, qualify_id, single_record,
};
use super::rich_text::OldText;
use crate::integrations::import::adapter::{ImportSourceAdapter, ImportSourceResult};
use crate::integrations::import::client::ImportSourceClient;
use frontdesk_desk_core::integrations::import_jobs::ImportKind;
use frontdesk_desk_core::shared::html::html_to_text;
use frontdesk_desk_rpc::import_sources::{
    ImportSourceCredential, ImportSourcePage, ImportSourceRecords,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_proto::v1::import_record::Record;
use serde_json::Value;

const API_VERSION: &str = "2.16";
/// Intercom gives out only the latest parts of a conversation.
const MAX_PARTS: usize = 500;
/// The customer sees the body of these parts. A reply that also assigns or closes has that type.
const PUBLIC_PARTS: [&str; 8] = [
    "comment",
    "quick_reply",
    "open",
    "close",
    "assignment",
    "assign_and_reopen",
    "assign_and_unsnooze",
    "away_mode_assignment",
];
const AUTOMATIC_STARTS: [&str; 3] = ["automated", "campaigns_initiated", "operator_initiated"];

pub(super) struct IntercomAdapter;

#[async_impl]
impl ImportSourceAdapter for IntercomAdapter {
    async fn authorize(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<ImportSourceCredential>> {
        let login = &client.login;
        let version = header_credential(&login.url, "intercom-version", API_VERSION);
        Ok(vec![bearer_credential(&login.url, &login.token), version])
    }

    async fn read_preview(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<v1::ImportPreview> {
        let admins = list_at("/admins", "/admins").read_all(client).await?;
        let teams = get_or_null(client, "/teams").await?;

        let mut totals = Vec::new();
        for (kind, name) in [
            (ImportKind::Companies, "companies"),
            (ImportKind::Customers, "contacts"),
            (ImportKind::Conversations, "conversations"),
            (ImportKind::Articles, "articles"),
        ] {
            let answer = get_or_null(client, &format!("/{name}?per_page=1")).await?;
            totals.push((kind, answer["total_count"].number()));
        }
        Ok(build_preview(&totals, &admins, teams["teams"].items()))
    }

    async fn list_page(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage> {
        let (list, context) = match kind {
            ImportKind::Companies => (list_at("/companies?per_page=50", "/data"), None),
            ImportKind::Customers => (list_at("/contacts?per_page=150", "/data"), None),
            ImportKind::Conversations => (
                list_at("/conversations?per_page=150", "/conversations"),
                Some(list_at("/admins", "/admins")),
            ),
            ImportKind::CannedReplies => (list_at("/macros", "/data"), None),
            ImportKind::Articles => {
                (list_at("/articles", "/data"), Some(list_at("/help_center/collections", "/data")))
            }
        };

        let mut page = list.read_page(client, cursor).await?;
        if let Some(context) = context {
            page.context = default_if_missing(context.read_all(client).await)?.into();
        }
        Ok(without_fields(page, &["source", "body_markdown"]))
    }

    async fn read_item(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        item: &Value,
        page_context: &Value,
    ) -> ImportSourceResult<ImportSourceRecords> {
        let login = &client.login;
        match kind {
            ImportKind::Companies => Ok(convert_company(login, item)),
            ImportKind::Customers => read_contact(client, item).await,
            ImportKind::Conversations => read_conversation(client, &item["id"], page_context).await,
            ImportKind::CannedReplies => {
                // In Help Scout, the same key is the agent's address.
                let html = write_out_placeholders(&item["body"].text())
                    .replace("{{user.email}}", "{{email}}");
                canned_reply_record(login, item["name"].text(), OldText::Html(html)).await
            }
            ImportKind::Articles => {
                article_record(login, convert_article(login, item, page_context)).await
            }
        }
    }
}

fn list_at(path: &str, items_pointer: &str) -> PagedList {
    PagedList { path: path.into(), items_pointer: items_pointer.into(), find_next_cursor }
}

/// `next` is an object with a cursor, or the address of a numbered page.
fn find_next_cursor(answer: &Value, number: u32) -> Option<String> {
    let pages = &answer["pages"];
    let cursor = encode_cursor("starting_after", &pages["next"]["starting_after"]);
    cursor.or_else(|| {
        next_numbered_page(number, &pages["total_pages"]).filter(|_| !pages["next"].is_null())
    })
}

async fn read_conversation(
    client: &ImportSourceClient,
    id: &Value,
    admins: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let login = &client.login;
    let item = client.get_json(&format!("/conversations/{}", id.text())).await?;
    let mut conversation = convert_conversation(login, &item, admins);

    let contact_id = &item["contacts"]["contacts"][0]["id"];
    if !contact_id.is_null() {
        let contact = get_or_null(client, &format!("/contacts/{}", contact_id.text())).await?;
        let author = &item["source"]["author"];
        let contact = if contact.is_null() && is_contact(author) { author } else { &contact };
        let verified = address_verification(&conversation.channel);
        conversation.customer = Some(refer_to_contact(login, contact, verified));
    }

    let mut ticket = Value::Null;
    if item["ticket"].is_object() {
        ticket = get_or_null(client, &format!("/tickets/{}", id.text())).await?;
        conversation.number = ticket["ticket_id"].text_or(id);
        conversation.fields.extend(convert_fields(&ticket["ticket_attributes"]));
        let title = conversation.fields.remove("_default_title_").filter(|title| !title.is_empty());
        conversation.subject = title.unwrap_or(conversation.subject);
    }

    let mut converted =
        conversation_record(login, conversation, convert_parts(&item, &ticket)).await?;
    if item["conversation_parts"]["conversation_parts"].items().len() >= MAX_PARTS {
        converted.problems.push(format!("Intercom gives out only the last {MAX_PARTS} parts"));
    }
    Ok(converted)
}

fn convert_conversation(
    login: &v1::ImportLogin,
    item: &Value,
    admins: &Value,
) -> v1::ImportedConversation {
    let channel = match item["source"]["type"].as_str() {
        Some(channel @ ("email" | "whatsapp" | "sms" | "instagram")) => channel,
        Some("facebook") => "messenger",
        _ => "web",
    };
    let subject = html_to_text(&item["source"]["subject"].text_or(&item["title"]));
    let assignee = admins.find_by("id", &item["admin_assignee_id"]);
    let closed_at = item["statistics"]["last_close_at"].time().or(item["updated_at"].time());

    v1::ImportedConversation {
        external_id: qualify_id(login, &item["id"]),
        number: item["id"].text(),
        channel: channel.into(),
        subject: subject.trim().into(),
        queue: item["team_assignee_id"].text(),
        assignee: assignee.is_object().then(|| convert_agent(assignee)),
        tags: item["tags"]["tags"].items().iter().map(|tag| tag["name"].text()).collect(),
        extra_priority_minutes: priority_minutes(&item["priority"]),
        fields: convert_fields(&item["custom_attributes"]),
        rating: item["conversation_rating"]["rating"].number().unwrap_or(0),
        rating_comment: item["conversation_rating"]["remark"].text(),
        resolved_at: closed_at.filter(|_| item["state"] == "closed"),
        snoozed_until: item["snoozed_until"].time().filter(|_| item["state"] == "snoozed"),
        waiting_since: item["waiting_since"].time(),
        ..Default::default()
    }
}

fn is_contact(author: &Value) -> bool {
    author["type"].is_one_of(&["user", "lead", "contact"])
}

/// The first message is the conversation's `source`, and is not among its parts.
pub(super) fn convert_parts(item: &Value, ticket: &Value) -> Vec<OldMessage> {
    let is_internal = item["ticket"].is_object()
        && (ticket["category"] != "Customer" || ticket["is_shared"] == false);
    let contacts = item["contacts"]["contacts"].items();
    let parts = item["conversation_parts"]["conversation_parts"].items();

    let mut messages = Vec::new();
    for (index, part) in std::iter::once(&item["source"]).chain(parts).enumerate() {
        if part["redacted"] == true {
            continue;
        }

        let is_source = index == 0;
        let is_public = !is_internal && (is_source || part["part_type"].is_one_of(&PUBLIC_PARTS));
        let author = &part["author"];
        let is_from_customer = is_public && is_contact(author);
        // A workflow or a campaign may write in a teammate's name.
        let bot = author["type"] == "bot"
            || author["from_ai_agent"] == true
            || part["delivered_as"].is_one_of(&AUTOMATIC_STARTS);
        let agent = v1::ImportedAgent { bot, ..convert_agent(author) };

        let mut html = part["body"].text();
        if is_from_customer && contacts.iter().skip(1).any(|other| other["id"] == author["id"]) {
            html = name_other_writer(author, &html);
        }

        let files = part["attachments"].items().iter();
        let message = v1::ImportedMessage {
            external_id: if is_source { "source".into() } else { part["id"].text() },
            at: if is_source { item["created_at"].time() } else { part["created_at"].time() },
            agent: (!is_from_customer).then_some(agent),
            note: !is_public,
            email_message_id: part["email_message_metadata"]["message_id"].text(),
            files: files.map(|file| convert_file(&file["name"], &file["url"], file)).collect(),
            ..Default::default()
        };
        messages.push((message, OldText::Html(html)));
    }
    messages
}

fn refer_to_contact(
    login: &v1::ImportLogin,
    contact: &Value,
    email_verified: Option<bool>,
) -> v1::CustomerReference {
    // Intercom invents the external id of a lead.
    let is_user = contact["role"] == "user";
    let customer = v1::CustomerReference {
        name: contact["name"].text(),
        email: contact["email"].text(),
        external_id: if is_user { contact["external_id"].text() } else { String::new() },
        email_verified,
        ..Default::default()
    };
    identify_customer(login, &contact["id"], customer)
}

fn join_notes(notes: &[Value]) -> String {
    let texts = notes.iter().map(|note| html_to_text(&note["body"].text()));
    Vec::from_iter(texts).join("\n").trim().into()
}

async fn read_contact(
    client: &ImportSourceClient,
    contact: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let mut notes = Vec::new();
    if !contact["notes"]["data"].items().is_empty() {
        let list = list_at(&format!("/contacts/{}/notes", contact["id"].text()), "/data");
        notes = default_if_missing(list.read_all(client).await)?;
    }

    let record = v1::ImportedCustomer {
        customer: Some(refer_to_contact(&client.login, contact, None)),
        phone: contact["phone"].text(),
        attributes: convert_attributes(
            &contact["custom_attributes"],
            &contact["location"],
            &["city", "country"],
        ),
        note: join_notes(&notes),
        company_external_id: qualify_id(&client.login, &contact["companies"]["data"][0]["id"]),
        ..Default::default()
    };
    Ok(customer_record(&client.login, &contact["id"], record))
}

fn convert_company(login: &v1::ImportLogin, company: &Value) -> ImportSourceRecords {
    let standard_keys = ["company_id", "website", "industry", "size"];
    single_record(Record::Company(v1::ImportedCompany {
        external_id: qualify_id(login, &company["id"]),
        name: company["name"].text_or(&company["company_id"]),
        attributes: convert_attributes(&company["custom_attributes"], company, &standard_keys),
        note: join_notes(company["notes"]["notes"].items()),
        ..Default::default()
    }))
}

/// Turns `<attribute key="name"/>` into `{{name}}`.
fn write_out_placeholders(html: &str) -> String {
    let mut pieces = html.split("<attribute key=\"");
    let mut written = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (tag, rest) = piece.split_once('>').unwrap_or((piece, ""));
        written.extend(["{{", tag.split('"').next().unwrap_or_default(), "}}", rest]);
    }
    written
}

fn convert_article(login: &v1::ImportLogin, article: &Value, collections: &Value) -> OldArticle {
    let collection = collections.find_by("id", &article["parent_ids"][0]);
    let default_locale = article["default_locale"].text();
    let translations = article["translated_content"]
        .entries()
        .filter(|(locale, version)| version.is_object() && **locale != default_locale);

    let versions = std::iter::once((&default_locale, article)).chain(translations);
    let texts = Vec::from_iter(versions.map(|(locale, version)| OldArticleText {
        locale: locale.clone(),
        title: version["title"].text(),
        category: collection["translated_content"][locale]["name"].text_or(&collection["name"]),
        body: OldText::Html(version["body"].text()),
        draft: version["state"] != "published",
        url: version["url"].text(),
    }));
    let position = article_position(&collection["order"], &Value::Null);
    let staff_only = !article["help_center_audience"].is_one_of(&["", "everyone"]);
    OldArticle { external_id: qualify_id(login, &article["id"]), staff_only, position, texts }
}
