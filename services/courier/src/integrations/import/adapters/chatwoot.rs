//! Reads Chatwoot's application API, version 1.

use super::credentials::header_credential;
use super::lenient_json::LenientJson as _;
use super::paging::{PagedList, default_if_missing, get_or_null, read_nested_page, without_fields};
use super::records::{
    OldArticle, OldArticleText, OldMessage, address_verification, article_position, article_record,
    build_preview, canned_reply_record, conversation_record, convert_agent, convert_attributes,
    convert_fields, customer_record, describe_file, identify_customer, list_company_names,
    mark_as_undelivered, named_company_record, priority_minutes, qualify_id,
};
use super::rich_text::{OldText, file_at, picture_address};
use crate::integrations::import::adapter::{ImportSourceAdapter, ImportSourceResult};
use crate::integrations::import::client::ImportSourceClient;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_desk_core::shared::html::read_visible_tokens;
use frontdesk_desk_rpc::import_sources::{
    ImportSourceCredential, ImportSourcePage, ImportSourceRecords,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use serde_json::Value;

/// With the oldest first, a new record does not shift the numbered pages.
const CONVERSATIONS: &str = "conversations?status=all&assignee_type=all&sort_by=created_at_asc";
const CONTACTS: &str = "contacts?sort=created_at";

// The values of `message_type`.
const INCOMING: u32 = 0;
const OUTGOING: u32 = 1;
const ACTIVITY: u32 = 2;
const TEMPLATE: u32 = 3;

pub(super) struct ChatwootAdapter;

#[async_impl]
impl ImportSourceAdapter for ChatwootAdapter {
    async fn authorize(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<ImportSourceCredential>> {
        let login = &client.login;
        if login.user.parse::<u64>().is_err() {
            return Err(ImportSourceFailure::Unusable(
                "Chatwoot needs the number of the account".into(),
            ));
        }

        // Chatwoot reads either name. A proxy may drop a header with underscores.
        let names = ["api_access_token", "api-access-token"];
        Ok(names.map(|name| header_credential(&login.url, name, &login.token)).into())
    }

    async fn read_preview(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<v1::ImportPreview> {
        let agents = list_at(client, "agents", "").read_all(client).await?;
        let inboxes = list_at(client, "inboxes", "/payload").read_all(client).await?;
        let contacts = client.get_json(&account_path(client, CONTACTS)).await?;
        let conversations = client.get_json(&account_path(client, CONVERSATIONS)).await?;
        let replies = get_or_null(client, &account_path(client, "canned_responses")).await?;
        let portals = default_if_missing(read_portals(client).await)?;

        let articles =
            portals.iter().filter_map(|portal| portal["meta"]["all_articles_count"].number());
        let totals = [
            (ImportKind::Customers, contacts["meta"]["count"].number()),
            (ImportKind::Conversations, conversations["data"]["meta"]["all_count"].number()),
            (ImportKind::CannedReplies, u32::try_from(replies.items().len()).ok()),
            (ImportKind::Articles, articles.reduce(u32::saturating_add)),
        ];
        Ok(build_preview(&totals, &agents, &inboxes))
    }

    async fn list_page(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage> {
        let contacts = list_at(client, CONTACTS, "/payload");
        match kind {
            ImportKind::Companies => {
                let page = contacts.read_page(client, cursor).await?;
                Ok(list_company_names(page, "/additional_attributes/company_name"))
            }
            ImportKind::Customers => contacts.read_page(client, cursor).await,
            ImportKind::Conversations => {
                let agents = client.get_json(&account_path(client, "agents")).await?;
                let list = list_at(client, CONVERSATIONS, "/data/payload");
                let page =
                    ImportSourcePage { context: agents, ..list.read_page(client, cursor).await? };
                Ok(without_fields(page, &["messages", "last_non_activity_message"]))
            }
            ImportKind::CannedReplies => {
                list_at(client, "canned_responses", "").read_page(client, cursor).await
            }
            ImportKind::Articles => {
                let portals = read_portals(client).await?;
                read_nested_page(client, &portals, list_articles, cursor).await
            }
        }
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
            ImportKind::Companies => Ok(named_company_record(login, &item["id"])),
            ImportKind::Customers => read_contact(client, item).await,
            ImportKind::Conversations => read_conversation(client, item, page_context).await,
            ImportKind::CannedReplies => {
                let text = OldText::Verbatim(item["content"].text());
                canned_reply_record(login, item["short_code"].text(), text).await
            }
            ImportKind::Articles => {
                article_record(login, convert_article(login, item, page_context)).await
            }
        }
    }
}

fn account_path(client: &ImportSourceClient, path: &str) -> String {
    format!("/api/v1/accounts/{}/{path}", client.login.user)
}

fn list_at(client: &ImportSourceClient, path: &str, items_pointer: &str) -> PagedList {
    PagedList {
        path: account_path(client, path),
        items_pointer: items_pointer.into(),
        find_next_cursor,
    }
}

/// Chatwoot also answers 401 if a valid token may not read the help centre.
async fn read_portals(client: &ImportSourceClient) -> ImportSourceResult<Vec<Value>> {
    let portals = list_at(client, "portals", "/payload").read_all(client).await;
    if matches!(portals, Err(ImportSourceFailure::TokenRejected)) {
        client.get_json(&account_path(client, "agents")).await?;
        return Err(ImportSourceFailure::Status(403));
    }
    portals
}

fn list_articles(client: &ImportSourceClient, portal: &Value) -> PagedList {
    list_at(client, &format!("portals/{}/articles", portal["slug"].text()), "/payload")
}

/// Only a list with a total has pages. Their size is a setting of the server.
fn find_next_cursor(answer: &Value, number: u32) -> Option<String> {
    let list = answer.get("data").unwrap_or(answer);
    let keys = ["count", "all_count", "articles_count"];
    let total = keys.into_iter().find_map(|key| list["meta"][key].number())?;

    let read_at_least = list["payload"].items().len() * number as usize;
    (1..total as usize).contains(&read_at_least).then(|| format!("page={}", number + 1))
}

fn find_earlier_messages(answer: &Value, _: u32) -> Option<String> {
    let ids = answer["payload"].items().iter().filter_map(|message| message["id"].as_u64());
    Some(format!("before={}", ids.min()?))
}

async fn read_conversation(
    client: &ImportSourceClient,
    item: &Value,
    agents: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let path = format!("conversations/{}/messages", item["id"].text());
    let list =
        PagedList { find_next_cursor: find_earlier_messages, ..list_at(client, &path, "/payload") };
    let mut messages = list.read_all(client).await?;
    messages.sort_by_key(|message| (message["created_at"].as_u64(), message["id"].as_u64()));

    let conversation = convert_conversation(&client.login, item, &messages);
    let messages = Vec::from_iter(
        messages.iter().filter_map(|message| convert_message(&client.login, message, agents)),
    );
    conversation_record(&client.login, conversation, messages).await
}

fn convert_conversation(
    login: &v1::ImportLogin,
    item: &Value,
    messages: &[Value],
) -> v1::ImportedConversation {
    let meta = &item["meta"];
    let channel = match meta["channel"].text().trim_start_matches("Channel::") {
        "Email" => "email",
        "Whatsapp" => "whatsapp",
        "Sms" | "TwilioSms" => "sms",
        "Telegram" => "telegram",
        "FacebookPage" => "messenger",
        "Instagram" => "instagram",
        _ => "web",
    };
    let mut customer = refer_to_contact(&meta["sender"], address_verification(channel));
    // Without a signature, a visitor can claim any identifier.
    if channel == "web" && meta["hmac_verified"] != true {
        customer.external_id.clear();
    }

    let survey_pointer = "/content_attributes/submitted_values/csat_survey_response";
    let survey = messages.iter().rev().find_map(|message| message.pointer(survey_pointer));
    let survey = survey.unwrap_or(&Value::Null);
    let last_activity = item["last_activity_at"].time().or(item["created_at"].time());

    v1::ImportedConversation {
        external_id: qualify_id(login, &item["id"]),
        number: item["id"].text(),
        customer: Some(identify_customer(login, &meta["sender"]["id"], customer)),
        channel: channel.into(),
        subject: item["additional_attributes"]["mail_subject"].text(),
        queue: item["inbox_id"].text(),
        assignee: meta["assignee"].is_object().then(|| convert_agent(&meta["assignee"])),
        tags: item["labels"].items().iter().map(Value::text).collect(),
        extra_priority_minutes: priority_minutes(&item["priority"]),
        fields: convert_fields(&item["custom_attributes"]),
        rating: survey["rating"].number().unwrap_or(0),
        rating_comment: survey["feedback_message"].text(),
        resolved_at: last_activity.filter(|_| item["status"] == "resolved"),
        snoozed_until: item["snoozed_until"].time().filter(|_| item["status"] == "snoozed"),
        waiting_since: item["waiting_since"].time(),
        ..Default::default()
    }
}

/// Leaves out deleted messages, activities, and the widget's own forms.
pub(super) fn convert_message(
    login: &v1::ImportLogin,
    message: &Value,
    agents: &Value,
) -> Option<OldMessage> {
    let kind = message["message_type"].number();
    let details = &message["content_attributes"];
    let is_form = message["content_type"].is_one_of(&["input_csat", "input_email"]);
    if kind == Some(ACTIVITY) || is_form || details["deleted"] == true {
        return None;
    }

    let is_public =
        message["private"] == false && matches!(kind, Some(INCOMING | OUTGOING | TEMPLATE));
    let is_from_customer = is_public && kind == Some(INCOMING);
    // Other channels keep the platform's id in `source_id`.
    let message_id = details["email"]["message_id"].text_or(&message["source_id"]);

    let attachments = message["attachments"].items().iter().chain([&message["attachment"]]);
    let mut files = Vec::from_iter(attachments.filter_map(|file| {
        let url = file["data_url"].as_str().filter(|url| !url.is_empty())?;
        Some(describe_file(file_at(url), file))
    }));
    files.extend(find_email_pictures(login, &details["email"]));

    let converted = v1::ImportedMessage {
        external_id: message["id"].text(),
        at: message["created_at"].time(),
        agent: (!is_from_customer).then(|| convert_sender(message, agents)),
        note: !is_public,
        email_message_id: if message_id.contains('@') { message_id } else { String::new() },
        files,
        ..Default::default()
    };
    let converted = (converted, OldText::Verbatim(message["content"].text()));
    let has_failed = is_public && !is_from_customer && message["status"] == "failed";
    Some(if has_failed { mark_as_undelivered(converted) } else { converted })
}

/// Chatwoot stores an email's inline pictures, but names them only in its HTML.
fn find_email_pictures(login: &v1::ImportLogin, email: &Value) -> Vec<v1::ImportedFile> {
    let folder = format!("{}/rails/active_storage/", login.url);
    let html = email["html_content"]["full"].text();
    let addresses = read_visible_tokens(&html).filter_map(picture_address);
    addresses.filter(|url| url.starts_with(&folder)).map(|url| file_at(&url)).collect()
}

/// A message lacks its agent's address. Bots and contacts have ids of their own.
fn convert_sender(message: &Value, agents: &Value) -> v1::ImportedAgent {
    let sender = &message["sender"];
    let kind = sender["type"].text_or(&message["sender_type"]).to_lowercase();
    let is_agent = matches!(kind.as_str(), "user" | "agent");

    let agent = agents.find_by("id", sender.get("id").unwrap_or(&message["sender_id"]));
    let person = if is_agent && agent.is_object() { agent } else { sender };

    // A campaign names an agent as its sender. A reply from WhatsApp's own app names nobody.
    let details = &message["content_attributes"];
    let is_automatic = message["message_type"] == TEMPLATE
        || !details["automation_rule_id"].is_null()
        || !message["additional_attributes"]["campaign_id"].is_null();
    let is_person = is_agent || details["external_echo"] == true;
    v1::ImportedAgent { bot: is_automatic || !is_person, ..convert_agent(person) }
}

fn refer_to_contact(contact: &Value, email_verified: Option<bool>) -> v1::CustomerReference {
    v1::CustomerReference {
        name: contact["name"].text(),
        email: contact["email"].text(),
        external_id: contact["identifier"].text(),
        email_verified,
        ..Default::default()
    }
}

async fn read_contact(
    client: &ImportSourceClient,
    contact: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let login = &client.login;
    let path = account_path(client, &format!("contacts/{}/notes", contact["id"].text()));
    let notes = get_or_null(client, &path).await?;
    let details = &contact["additional_attributes"];
    let standard_keys = ["city", "country", "description"];

    let record = v1::ImportedCustomer {
        customer: Some(refer_to_contact(contact, None)),
        phone: contact["phone_number"].text(),
        attributes: convert_attributes(&contact["custom_attributes"], details, &standard_keys),
        note: Vec::from_iter(notes.items().iter().map(|note| note["content"].text())).join("\n\n"),
        company_external_id: qualify_id(login, &details["company_name"]),
        ..Default::default()
    };
    Ok(customer_record(login, &contact["id"], record))
}

fn convert_article(login: &v1::ImportLogin, article: &Value, portal: &Value) -> OldArticle {
    let locale = article.get("locale").unwrap_or(&article["category"]["locale"]);
    let text = OldArticleText {
        locale: locale.text_or(&portal["meta"]["default_locale"]),
        title: article["title"].text(),
        category: article["category"]["name"].text(),
        body: OldText::Verbatim(article["content"].text()),
        draft: article["status"] != "published" || portal["archived"] == true,
        url: format!("/hc/{}/articles/{}", portal["slug"].text(), article["slug"].text()),
    };
    OldArticle {
        external_id: qualify_id(login, &article["id"]),
        staff_only: false,
        position: article_position(&article["category"]["position"], &article["position"]),
        texts: vec![text],
    }
}
