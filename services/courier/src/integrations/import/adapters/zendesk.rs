//! Reads Zendesk's Support and Help Center APIs, version 2.

use super::credentials::{basic_credential, bearer_credential, read_access_token};
use super::lenient_json::LenientJson as _;
use super::paging::{PagedList, default_if_missing, encode_cursor, get_or_null, without_fields};
use super::records::{
    OldArticle, OldArticleText, OldMessage, address_verification, article_position, article_record,
    build_preview, canned_reply_record, conversation_record, convert_agent, convert_attributes,
    convert_fields, convert_file, customer_record, identify_customer, left_out, name_other_writer,
    priority_minutes, qualify_id, single_record,
};
use super::rich_text::{OldText, ZENDESK_ARTICLE_FILES};
use crate::integrations::import::adapter::{ImportSourceAdapter, ImportSourceResult};
use crate::integrations::import::client::ImportSourceClient;
use frontdesk_desk_core::integrations::import_jobs::ImportKind;
use frontdesk_desk_rpc::import_sources::{
    ImportSourceCredential, ImportSourcePage, ImportSourceRecords,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_proto::v1::import_record::Record;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use url::Url;

const CUSTOMERS: &str = "users.json?role=end-user&page[size]=100";
const AGENTS: &str = "users.json?role[]=agent&role[]=admin&page[size]=100";
/// The plain list lacks archived tickets. This one allows ten requests a minute.
const TICKETS: &str = "incremental/tickets/cursor.json?per_page=200&include=users";
/// Zendesk itself writes as this user, who has no record.
const SYSTEM_USER: i64 = -1;

pub(super) struct ZendeskAdapter;

#[async_impl]
impl ImportSourceAdapter for ZendeskAdapter {
    async fn authorize(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<ImportSourceCredential>> {
        let login = &client.login;
        Ok(vec![match login.user.as_str() {
            "" => bearer_credential(&login.url, &login.token),
            // Zendesk issues no more API tokens, but accepts the old ones until 30 April 2027.
            user if user.contains('@') => {
                basic_credential(&login.url, &format!("{user}/token"), &login.token)
            }
            _ => bearer_credential(&login.url, &fetch_access_token(client).await?),
        }])
    }

    async fn read_preview(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<v1::ImportPreview> {
        let mut agents = list_at(AGENTS, "users").read_all(client).await?;
        agents.retain(is_staff);
        let groups = list_all("groups").read_all(client).await?;

        let mut totals = Vec::new();
        for (kind, path) in [
            (ImportKind::Companies, "organizations/count.json"),
            (ImportKind::Customers, "users/count.json?role=end-user"),
            (ImportKind::Conversations, "tickets/count.json"),
            (ImportKind::CannedReplies, "macros.json?active=true&per_page=1"),
            (ImportKind::Articles, "help_center/articles.json?per_page=1"),
        ] {
            let answer = get_or_null(client, &format!("/api/v2/{path}")).await?;
            totals.push((kind, answer["count"]["value"].number().or(answer["count"].number())));
        }
        Ok(build_preview(&totals, &agents, &groups))
    }

    async fn list_page(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage> {
        let list = match kind {
            ImportKind::Companies => list_all("organizations"),
            ImportKind::Customers => list_at(CUSTOMERS, "users"),
            ImportKind::Conversations => return list_tickets(client, cursor).await,
            ImportKind::CannedReplies => {
                list_at("macros.json?active=true&page[size]=100", "macros")
            }
            ImportKind::Articles => {
                list_at("help_center/articles.json?include=sections&page[size]=30", "articles")
            }
        };
        list.read_page(client, cursor).await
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
            ImportKind::Companies => Ok(convert_organization(login, item)),
            ImportKind::Customers if is_staff(item) => Ok(ImportSourceRecords::default()),
            ImportKind::Customers => Ok(convert_user(login, item)),
            ImportKind::Conversations => read_ticket(client, item).await,
            ImportKind::CannedReplies => convert_macro(login, item).await,
            ImportKind::Articles => read_article(client, item, &page_context["sections"]).await,
        }
    }

    fn file_needs_token(&self, url: &Url) -> bool {
        let is_file = ["/attachments/", ZENDESK_ARTICLE_FILES]
            .iter()
            .any(|path| url.path().starts_with(path));
        is_file && !url.path().to_lowercase().contains("%2f")
    }
}

/// The token may last only 30 minutes. The job asks for another one when Zendesk rejects it.
async fn fetch_access_token(client: &ImportSourceClient) -> ImportSourceResult<String> {
    let grant = json!({
        "grant_type": "client_credentials",
        "client_id": client.login.user,
        "client_secret": client.login.token,
        "scope": "read",
    });
    read_access_token(client.post_json("/oauth/tokens", &grant).await)
}

fn list_at(path: &str, key: &str) -> PagedList {
    PagedList {
        path: format!("/api/v2/{path}"),
        items_pointer: format!("/{key}"),
        find_next_cursor,
    }
}

fn list_all(name: &str) -> PagedList {
    list_at(&format!("{name}.json?page[size]=100"), name)
}

/// Exports, newer lists and older lists each have their own kind of paging.
fn find_next_cursor(answer: &Value, number: u32) -> Option<String> {
    if answer["end_of_stream"] == false {
        encode_cursor("cursor", &answer["after_cursor"])
    } else if answer["meta"]["has_more"] == true {
        encode_cursor("page[after]", &answer["meta"]["after_cursor"])
    } else {
        answer["next_page"].is_string().then(|| format!("page={}", number + 1))
    }
}

fn is_staff(user: &Value) -> bool {
    user["role"].is_one_of(&["agent", "admin"])
}

/// Each ticket gets its own `users`, and its custom fields by their titles.
async fn list_tickets(
    client: &ImportSourceClient,
    cursor: Option<&str>,
) -> ImportSourceResult<ImportSourcePage> {
    let definitions =
        Value::from(default_if_missing(list_all("ticket_fields").read_all(client).await)?);
    let cursor = cursor.or(Some("start_time=0"));
    let mut page = list_at(TICKETS, "tickets").read_page(client, cursor).await?;

    let rest = page.context.take();
    page.items.retain(|ticket| ticket.is_object() && ticket["status"] != "deleted");
    for ticket in &mut page.items {
        let users =
            ["requester_id", "assignee_id"].map(|key| rest["users"].find_by("id", &ticket[key]));
        ticket["users"] = json!(users);

        let fields =
            ticket["custom_fields"].items().iter().map(|field| name_field(field, &definitions));
        ticket["fields"] = Value::from_iter(fields.filter(|(_, value)| !value.is_empty()));
    }
    Ok(without_fields(page, &["description", "custom_fields"]))
}

/// Returns the field's title, and its value as agents see it.
fn name_field(field: &Value, definitions: &Value) -> (String, String) {
    let definition = definitions.find_by("id", &field["id"]);
    let options = &definition["custom_field_options"];
    let name_value = |value: &Value| options.find_by("value", value)["name"].text_or(value);

    let value = match &field["value"] {
        Value::Array(values) => Vec::from_iter(values.iter().map(name_value)).join(", "),
        // Every ticket lists every checkbox.
        Value::Bool(false) => String::new(),
        value => name_value(value),
    };
    (definition["title"].text_or(&field["id"]), value)
}

async fn read_ticket(
    client: &ImportSourceClient,
    ticket: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let query = "include=users&include_inline_images=true&page[size]=100";
    let path = format!("tickets/{}/comments.json?{query}", ticket["id"].text());
    let comments = list_at(&path, "comments").join_pages(client).await?;

    let mut users = [ticket["users"].items(), comments.context["users"].items()].concat();
    for id in find_missing_users(ticket, &comments.items, &users) {
        users.push(get_or_null(client, &format!("/api/v2/users/{id}.json")).await?["user"].clone());
    }

    let users = Value::from(users);
    let messages = convert_comments(&comments.items, ticket, &users);
    let conversation = v1::ImportedConversation {
        waiting_since: ticket["created_at"].time().filter(|_| is_unanswered(ticket, &messages)),
        ..convert_ticket(&client.login, ticket, &users)
    };
    conversation_record(&client.login, conversation, messages).await
}

/// A chat's transcript or a missed call has no message of the customer, so only the status tells.
fn is_unanswered(ticket: &Value, messages: &[OldMessage]) -> bool {
    let has_reply = messages
        .iter()
        .any(|(one, _)| !one.note && one.agent.as_ref().is_some_and(|agent| !agent.bot));
    ticket["status"] == "new" || ticket["status"] == "open" && !has_reply
}

/// Skips `SYSTEM_USER`, whose id is negative.
fn find_missing_users(ticket: &Value, comments: &[Value], users: &[Value]) -> BTreeSet<u64> {
    let authors = comments.iter().map(|comment| &comment["author_id"]);
    let ids = authors.chain([&ticket["requester_id"], &ticket["assignee_id"]]);
    ids.filter_map(Value::as_u64).filter(|id| users.iter().all(|user| user["id"] != *id)).collect()
}

fn convert_ticket(
    login: &v1::ImportLogin,
    ticket: &Value,
    users: &Value,
) -> v1::ImportedConversation {
    let via = ticket["via"]["channel"].as_str();
    let channel = via.filter(|name| matches!(*name, "email" | "whatsapp" | "sms")).unwrap_or("web");
    let requester = users.find_by("id", &ticket["requester_id"]);
    let assignee = users.find_by("id", &ticket["assignee_id"]);
    let is_resolved = ticket["status"].is_one_of(&["solved", "closed"]);

    let satisfaction = &ticket["satisfaction_rating"];
    let (rating, rating_comment) = match satisfaction["score"].as_str() {
        Some("good") => (5, satisfaction["comment"].text()),
        Some("bad") => (1, satisfaction["comment"].text()),
        _ => (0, String::new()),
    };

    let mut fields = convert_fields(&ticket["fields"]);
    fields.entry("Type".into()).or_insert_with(|| ticket["type"].text());
    let mut tags = Vec::from_iter(ticket["tags"].items().iter().map(Value::text));
    if ticket["status"].is_one_of(&["pending", "hold"]) {
        tags.push(ticket["status"].text());
    }

    v1::ImportedConversation {
        external_id: qualify_id(login, &ticket["id"]),
        number: ticket["id"].text(),
        customer: Some(refer_to_user(login, requester, address_verification(channel))),
        channel: channel.into(),
        subject: ticket["subject"].text(),
        queue: ticket["group_id"].text(),
        assignee: assignee.is_object().then(|| convert_agent(assignee)),
        tags,
        extra_priority_minutes: priority_minutes(&ticket["priority"]),
        fields,
        rating,
        rating_comment,
        resolved_at: ticket["updated_at"].time().filter(|_| is_resolved),
        ..Default::default()
    }
}

pub(super) fn convert_comments(
    comments: &[Value],
    ticket: &Value,
    users: &Value,
) -> Vec<OldMessage> {
    let notes = comments.iter().filter(|one| one["public"] == false && !is_by_email(one));
    let note_writers = BTreeSet::from_iter(notes.map(|note| note["author_id"].text()));

    let convert = |comment: &Value| {
        let is_other_customer = !note_writers.contains(&comment["author_id"].text())
            && is_by_other_customer(comment, ticket, users);
        convert_comment(comment, ticket, users, is_other_customer)
    };
    comments.iter().map(convert).collect()
}

fn is_by_email(comment: &Value) -> bool {
    comment["via"]["channel"] == "email"
}

/// An agent who has left the team is an end user too, so the role does not tell the sides apart. A
/// customer needs a way into somebody else's ticket: as a Cc, a colleague, its submitter, or by email.
fn is_by_other_customer(comment: &Value, ticket: &Value, users: &Value) -> bool {
    let id = &comment["author_id"];
    let author = users.find_by("id", id);
    let is_among = |key: &str| ticket[key].items().contains(id);
    let has_other_part = *id == ticket["requester_id"] || *id == ticket["assignee_id"];
    if has_other_part || is_staff(author) || is_among("follower_ids") {
        return false;
    }

    let company = &ticket["organization_id"];
    let is_colleague = !company.is_null() && author["organization_id"] == *company;
    let has_way_in = is_colleague || *id == ticket["submitter_id"] || is_by_email(comment);
    is_among("email_cc_ids")
        || is_among("collaborator_ids")
        || author["role"] == "end-user" && has_way_in
}

fn convert_comment(
    comment: &Value,
    ticket: &Value,
    users: &Value,
    is_other_customer: bool,
) -> OldMessage {
    let author_id = &comment["author_id"];
    let author = users.find_by("id", author_id);
    let note = comment["public"] != true;
    // A trigger writes in the name of an agent, or of the person whose change has fired it.
    let channel = comment["via"]["channel"].text();
    let is_by_rule = channel == "rule";
    let is_other_customer = is_other_customer && !is_by_rule;
    let is_requester = *author_id == ticket["requester_id"] && !is_by_rule;
    let is_from_customer = !note && (is_requester || is_other_customer);
    let bot = is_by_rule || *author_id == SYSTEM_USER || channel.starts_with("answer_bot");

    let text = match comment["html_body"].text() {
        html if html.is_empty() => OldText::Verbatim(comment["body"].text()),
        html if is_other_customer && !note => OldText::Html(name_other_writer(author, &html)),
        html => OldText::Html(html),
    };
    let files = comment["attachments"].items().iter().map(|file| {
        convert_file(file.get("file_name").unwrap_or(&file["name"]), &file["content_url"], file)
    });
    let message = v1::ImportedMessage {
        external_id: comment["id"].text(),
        at: comment["created_at"].time(),
        agent: (!is_from_customer).then(|| v1::ImportedAgent { bot, ..convert_agent(author) }),
        note,
        email_message_id: comment["metadata"]["system"]["message_id"].text(),
        files: files.collect(),
        ..Default::default()
    };
    (message, text)
}

fn refer_to_user(
    login: &v1::ImportLogin,
    user: &Value,
    email_verified: Option<bool>,
) -> v1::CustomerReference {
    let customer = v1::CustomerReference {
        name: user["name"].text(),
        email: user["email"].text(),
        external_id: user["external_id"].text(),
        email_verified: if user["verified"] == true { Some(true) } else { email_verified },
        ..Default::default()
    };
    identify_customer(login, &user["id"], customer)
}

fn join_notes(record: &Value) -> String {
    format!("{}\n\n{}", record["details"].text(), record["notes"].text()).trim().into()
}

fn convert_user(login: &v1::ImportLogin, user: &Value) -> ImportSourceRecords {
    let record = v1::ImportedCustomer {
        customer: Some(refer_to_user(login, user, None)),
        phone: user["phone"].text(),
        attributes: convert_attributes(&user["user_fields"], user, &["tags"]),
        note: join_notes(user),
        company_external_id: qualify_id(login, &user["organization_id"]),
        ..Default::default()
    };
    customer_record(login, &user["id"], record)
}

fn convert_organization(login: &v1::ImportLogin, company: &Value) -> ImportSourceRecords {
    single_record(Record::Company(v1::ImportedCompany {
        external_id: qualify_id(login, &company["id"]),
        name: company["name"].text(),
        domains: company["domain_names"].items().iter().map(Value::text).collect(),
        attributes: convert_attributes(&company["organization_fields"], company, &["tags"]),
        note: join_notes(company),
        ..Default::default()
    }))
}

pub(super) async fn convert_macro(
    login: &v1::ImportLogin,
    item: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let actions = &item["actions"];
    let [is_public, html, plain] =
        ["comment_mode_is_public", "comment_value_html", "comment_value"]
            .map(|field| &actions.find_by("field", &json!(field))["value"]);
    if is_public.text() == "false" {
        return Ok(left_out("the macro writes a private note"));
    }
    if item["restriction"]["type"] == "User" {
        return Ok(left_out("the macro is personal"));
    }

    let text = match html.as_str() {
        Some(html) => OldText::Html(html.into()),
        // The value may be a pair of a channel and the text.
        None => OldText::Verbatim(plain.items().last().unwrap_or(plain).text()),
    };
    canned_reply_record(login, item["title"].text(), text).await
}

async fn read_article(
    client: &ImportSourceClient,
    article: &Value,
    sections: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let path = format!("help_center/articles/{}/translations.json", article["id"].text());
    let mut versions = default_if_missing(list_at(&path, "translations").read_all(client).await)?;
    versions.retain(|translation| translation["locale"] != article["locale"]);
    versions.insert(0, article.clone());

    let section = sections.find_by("id", &article["section_id"]);
    let position = article_position(&section["position"], &article["position"]);
    let texts = Vec::from_iter(versions.iter().map(|version| OldArticleText {
        locale: version["locale"].text(),
        title: version["title"].text(),
        category: section["name"].text(),
        body: OldText::Html(version["body"].text()),
        draft: version["draft"] != false,
        url: version["html_url"].text(),
    }));
    let staff_only = !article["user_segment_id"].text_or(&article["user_segment_ids"]).is_empty();
    let external_id = qualify_id(&client.login, &article["id"]);
    article_record(&client.login, OldArticle { external_id, staff_only, position, texts }).await
}
