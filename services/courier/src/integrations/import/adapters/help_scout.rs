//! Reads Help Scout's Inbox API 2 and its Docs API 1, which has another host and another key.

use super::credentials::{basic_credential, bearer_credential, read_access_token};
use super::lenient_json::LenientJson as _;
use super::paging::{
    PagedList, default_if_missing, get_or_null, next_numbered_page, read_nested_page,
};
use super::records::{
    OldArticle, OldArticleText, OldMessage, address_verification, article_position, article_record,
    build_preview, canned_reply_record, conversation_record, convert_agent, convert_attributes,
    convert_file, customer_record, identify_customer, left_out, list_company_names,
    mark_as_undelivered, name_other_writer, named_company_record, qualify_id,
};
use super::rich_text::{HELP_SCOUT_FILES, OldText};
use crate::integrations::import::adapter::{ImportSourceAdapter, ImportSourceResult};
use crate::integrations::import::client::ImportSourceClient;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_desk_rpc::import_sources::{
    ImportSourceCredential, ImportSourcePage, ImportSourceRecords,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use mail_parser::MessageParser;
use serde_json::{Value, json};
use url::Url;

/// With the oldest first, a new record does not shift the numbered pages.
const CONVERSATIONS: &str = "conversations?status=all&sortField=createdAt&sortOrder=asc";
const CUSTOMERS: &str = "customers?sortField=createdAt&sortOrder=asc";
const PUBLIC_THREADS: [&str; 5] = ["customer", "message", "reply", "chat", "beaconchat"];

pub(super) struct HelpScoutAdapter;

#[async_impl]
impl ImportSourceAdapter for HelpScoutAdapter {
    async fn authorize(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<ImportSourceCredential>> {
        let login = &client.login;
        let token = match login.user.as_str() {
            "" => login.token.clone(),
            _ => fetch_access_token(client).await?,
        };

        let for_version = |version| bearer_credential(&format!("{}/{version}/", login.url), &token);
        let mut credentials = vec![for_version("v2"), for_version("v3")];
        if !login.docs_token.is_empty() {
            credentials.push(basic_credential(&docs_url(client, ""), &login.docs_token, "X"));
        }
        Ok(credentials)
    }

    async fn read_preview(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<v1::ImportPreview> {
        let mut users = list_at("users", "users").read_all(client).await?;
        users.retain(|user| user["type"] != "team");
        let mailboxes = list_at("mailboxes", "mailboxes").read_all(client).await?;

        let mut totals = Vec::new();
        for (kind, path) in
            [(ImportKind::Customers, CUSTOMERS), (ImportKind::Conversations, CONVERSATIONS)]
        {
            let answer = client.get_json(&format!("/v2/{path}")).await?;
            totals.push((kind, answer["page"]["totalElements"].number()));
        }

        let collections = read_collections(client).await?;
        let articles = collections.iter().filter_map(|one| one["articleCount"].number());
        totals.push((ImportKind::Articles, articles.reduce(u32::saturating_add)));
        Ok(build_preview(&totals, &Vec::from_iter(users.iter().map(with_full_name)), &mailboxes))
    }

    async fn list_page(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage> {
        let customers = list_at(CUSTOMERS, "customers");
        match kind {
            ImportKind::Companies => {
                Ok(list_company_names(customers.read_page(client, cursor).await?, "/organization"))
            }
            ImportKind::Customers => customers.read_page(client, cursor).await,
            ImportKind::Conversations => {
                list_at(CONVERSATIONS, "conversations").read_page(client, cursor).await
            }
            ImportKind::CannedReplies => {
                let mailboxes = list_at("mailboxes", "mailboxes").read_all(client).await?;
                read_nested_page(client, &mailboxes, list_saved_replies, cursor).await
            }
            ImportKind::Articles => {
                let collections = read_collections(client).await?;
                let mut page =
                    read_nested_page(client, &collections, list_articles, cursor).await?;
                if page.context["visibility"] == "public"
                    && is_on_closed_site(client, &page.context).await?
                {
                    page.context["visibility"] = "private".into();
                }
                Ok(page)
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
            ImportKind::Customers => Ok(convert_customer(login, item)),
            ImportKind::Conversations => read_conversation(client, item).await,
            ImportKind::CannedReplies => {
                let mailbox = page_context["id"].text();
                let path = format!("/v2/mailboxes/{mailbox}/saved-replies/{}", item["id"].text());
                let reply = client.get_json(&path).await?;
                let text = OldText::Html(reply["text"].text_or(&reply["chatText"]));
                canned_reply_record(login, reply["name"].text(), text).await
            }
            ImportKind::Articles => read_article(client, &item["id"], page_context).await,
        }
    }

    fn file_needs_token(&self, url: &Url) -> bool {
        url.path().starts_with(HELP_SCOUT_FILES) && url.path().ends_with("/data")
    }

    fn decode_file(&self, url: &Url, body: Vec<u8>) -> ImportSourceResult<Vec<u8>> {
        if !self.file_needs_token(url) {
            return Ok(body);
        }

        let mut answer: Value = serde_json::from_slice(&body).unwrap_or_default();
        drop(body);
        let Some(Value::String(encoded)) = answer.get_mut("data") else {
            return Err(ImportSourceFailure::Unusable("the answer lacks the file".into()));
        };
        encoded.retain(|sign| !sign.is_ascii_whitespace());
        STANDARD.decode(encoded).map_err(|error| ImportSourceFailure::Unusable(error.to_string()))
    }
}

async fn fetch_access_token(client: &ImportSourceClient) -> ImportSourceResult<String> {
    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", client.login.user.as_str()),
        ("client_secret", client.login.token.as_str()),
    ];
    read_access_token(client.post_form("/v2/oauth2/token", &form).await)
}

/// Any other address, such as a proxy's, serves both APIs.
fn docs_url(client: &ImportSourceClient, path: &str) -> String {
    match client.login.url.as_str() {
        "https://api.helpscout.net" => format!("https://docsapi.helpscout.net/v1/{path}"),
        url => format!("{url}/v1/{path}"),
    }
}

fn list_at(path: &str, key: &str) -> PagedList {
    PagedList {
        path: format!("/v2/{path}"),
        items_pointer: format!("/_embedded/{key}"),
        find_next_cursor: |answer, number| {
            next_numbered_page(number, &answer["page"]["totalPages"])
        },
    }
}

fn list_saved_replies(_: &ImportSourceClient, mailbox: &Value) -> PagedList {
    PagedList {
        path: format!(
            "/v2/mailboxes/{}/saved-replies?includeChatReplies=true",
            mailbox["id"].text()
        ),
        items_pointer: String::new(),
        find_next_cursor: |_, _| None,
    }
}

fn list_docs(client: &ImportSourceClient, path: &str, key: &str) -> PagedList {
    PagedList {
        path: docs_url(client, path),
        items_pointer: format!("/{key}/items"),
        find_next_cursor: |answer, number| {
            answer.entries().find_map(|(_, list)| next_numbered_page(number, &list["pages"]))
        },
    }
}

fn list_articles(client: &ImportSourceClient, collection: &Value) -> PagedList {
    list_docs(client, &format!("collections/{}/articles", collection["id"].text()), "articles")
}

async fn read_collections(client: &ImportSourceClient) -> ImportSourceResult<Vec<Value>> {
    if client.login.docs_token.is_empty() {
        return Ok(Vec::new());
    }
    list_docs(client, "collections", "collections").read_all(client).await
}

/// A public collection is only as public as its Docs site, which may be turned off or may ask its
/// visitors to sign in.
async fn is_on_closed_site(
    client: &ImportSourceClient,
    collection: &Value,
) -> ImportSourceResult<bool> {
    let url = docs_url(client, &format!("sites/{}", collection["siteId"].text()));
    if get_or_null(client, &url).await?["site"]["hasPublicSite"] == false {
        return Ok(true);
    }

    // Other clients read the first path, and Help Scout's page on changing the restriction names
    // the second. A plan without restricted sites may have neither.
    for path in ["restrictions", "restricted"] {
        let restriction = get_or_null(client, &format!("{url}/{path}")).await?;
        if let Some(is_enabled) = restriction["enabled"].as_bool() {
            return Ok(is_enabled);
        }
    }
    Ok(false)
}

/// Gives a person the `name` and `email` that the other desks have.
fn with_full_name(person: &Value) -> Value {
    let first = person["first"].text_or(&person["firstName"]);
    let last = person["last"].text_or(&person["lastName"]);
    let email = person["email"].text_or(&person["_embedded"]["emails"][0]["value"]);
    json!({ "name": format!("{first} {last}").trim(), "email": email })
}

async fn read_conversation(
    client: &ImportSourceClient,
    item: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    if item["status"] == "spam" || item["state"].is_one_of(&["draft", "deleted"]) {
        return Ok(left_out("it is spam, a draft or deleted"));
    }

    // A list can embed the threads, but it cuts those of chats. The newest comes first.
    let path = format!("conversations/{}/threads", item["id"].text());
    let mut threads = read_threads(client, &path).await?;
    add_message_ids(client, &path, &mut threads).await?;

    let login = &client.login;
    let messages =
        Vec::from_iter(threads.iter().rev().filter_map(|one| convert_thread(login, one, item)));
    conversation_record(login, convert_conversation(login, item, &threads), messages).await
}

/// Only version 3 tells an AI agent from a person. It has never been tried, unlike the recorded
/// answers of version 2, so a rejection must not cost the conversation.
async fn read_threads(client: &ImportSourceClient, path: &str) -> ImportSourceResult<Vec<Value>> {
    let newer = PagedList { path: format!("/v3/{path}"), ..list_at(path, "threads") };
    match newer.read_all(client).await {
        Err(ImportSourceFailure::Status(_)) => list_at(path, "threads").read_all(client).await,
        threads => threads,
    }
}

/// Only an email's source has its Message-ID, and each costs a request. The `References` of a reply
/// name the first email and the latest ones.
async fn add_message_ids(
    client: &ImportSourceClient,
    threads_path: &str,
    threads: &mut [Value],
) -> ImportSourceResult<()> {
    let ends = {
        let mut emails = threads
            .iter_mut()
            .filter(|one| one["type"] == "customer" && one["source"]["type"] == "email");
        [emails.next(), emails.next_back()]
    };

    for thread in ends {
        let Some(thread) = thread else { continue };
        let path = format!("/v2/{threads_path}/{}/original-source", thread["id"].text());
        let source = match client.get_json(&path).await {
            // The source may be gone or too large.
            Err(ImportSourceFailure::Status(_) | ImportSourceFailure::Unusable(_)) => continue,
            answer => answer?["original"].text(),
        };

        let email = MessageParser::default().parse_headers(source.as_bytes());
        thread["messageId"] = json!(email.as_ref().and_then(|email| email.message_id()));
    }
    Ok(())
}

fn convert_conversation(
    login: &v1::ImportLogin,
    item: &Value,
    threads: &[Value],
) -> v1::ImportedConversation {
    let channel = if item["type"] == "email" { "email" } else { "web" };
    let customer =
        refer_to_customer(login, &item["primaryCustomer"], address_verification(channel));
    let assignee = &item["assignee"];
    let has_assignee = assignee.is_object() && assignee["type"] != "team";
    let is_resolved = item["status"] == "closed";
    let (rating, rating_comment) = threads.iter().find_map(convert_rating).unwrap_or_default();

    let fields = item["customFields"].items().iter();
    let mut tags = Vec::from_iter(item["tags"].items().iter().map(|tag| tag["tag"].text()));
    if item["status"] == "pending" {
        tags.push("pending".into());
    }

    v1::ImportedConversation {
        external_id: qualify_id(login, &item["id"]),
        number: item["number"].text(),
        customer: Some(customer),
        channel: channel.into(),
        subject: item["subject"].text(),
        queue: item["mailboxId"].text(),
        assignee: has_assignee.then(|| convert_agent(&with_full_name(assignee))),
        tags,
        fields: fields
            .map(|one| (one["name"].text(), one["text"].text_or(&one["value"])))
            .collect(),
        rating,
        rating_comment,
        resolved_at: item["closedAt"].time().or(item["createdAt"].time()).filter(|_| is_resolved),
        snoozed_until: item["snooze"]["snoozedUntil"].time().filter(|_| !is_resolved),
        ..Default::default()
    }
}

fn convert_rating(thread: &Value) -> Option<(u32, String)> {
    let score = match thread["rating"]["rating"].text().to_lowercase().as_str() {
        "great" => 5,
        "okay" => 3,
        "not_good" | "bad" => 1,
        _ => return None,
    };
    Some((score, thread["rating"]["comments"].text()))
}

/// A draft keeps its id when it is sent, so a later run brings it then.
pub(super) fn convert_thread(
    login: &v1::ImportLogin,
    thread: &Value,
    conversation: &Value,
) -> Option<OldMessage> {
    if thread["type"] == "lineitem" || thread["state"].is_one_of(&["draft", "review"]) {
        return None;
    }

    let is_public = thread["state"] == "published" && thread["type"].is_one_of(&PUBLIC_THREADS);
    let creator = &thread["createdBy"];
    let is_from_customer =
        is_public && (creator["type"] == "customer" || thread["type"] == "customer");
    let author = with_full_name(creator);
    let bot = creator["type"] == "system_user" || thread["source"]["type"] == "workflows";

    let mut html = thread["body"].text();
    if is_public
        && creator["type"] == "customer"
        && creator["id"] != conversation["primaryCustomer"]["id"]
    {
        html = name_other_writer(&author, &html);
    }

    let folder =
        format!("{}{HELP_SCOUT_FILES}{}/attachments", login.url, conversation["id"].text());
    let files = thread["_embedded"]["attachments"].items().iter().map(|file| {
        let url = Value::from(format!("{folder}/{}/data", file["id"].text()));
        convert_file(&file["filename"], &url, file)
    });
    let message = v1::ImportedMessage {
        external_id: thread["id"].text(),
        at: thread["createdAt"].time(),
        agent: (!is_from_customer).then(|| v1::ImportedAgent { bot, ..convert_agent(&author) }),
        note: !is_public,
        email_message_id: thread["messageId"].text(),
        files: files.collect(),
        ..Default::default()
    };
    let converted = (message, OldText::Html(html));
    Some(if thread["state"] == "bounced" { mark_as_undelivered(converted) } else { converted })
}

fn refer_to_customer(
    login: &v1::ImportLogin,
    person: &Value,
    email_verified: Option<bool>,
) -> v1::CustomerReference {
    let named = with_full_name(person);
    let customer = v1::CustomerReference {
        name: named["name"].text(),
        email: named["email"].text(),
        email_verified,
        ..Default::default()
    };
    identify_customer(login, &person["id"], customer)
}

fn convert_customer(login: &v1::ImportLogin, customer: &Value) -> ImportSourceRecords {
    let details = &customer["_embedded"];
    let further_emails = details["emails"].items().iter().skip(1);
    let addresses = further_emails
        .map(|email| v1::CustomerAddress { address: email["value"].text(), ..Default::default() });
    let properties = details["properties"].items().iter();
    let properties = properties.map(|one| (one["slug"].text(), one["text"].text_or(&one["value"])));

    let record = v1::ImportedCustomer {
        customer: Some(refer_to_customer(login, customer, None)),
        addresses: addresses.collect(),
        phone: details["phones"][0]["value"].text(),
        attributes: convert_attributes(
            &Value::from_iter(properties),
            customer,
            &["jobTitle", "location"],
        ),
        note: customer["background"].text(),
        company_external_id: qualify_id(login, &customer["organization"]),
        ..Default::default()
    };
    customer_record(login, &customer["id"], record)
}

async fn read_article(
    client: &ImportSourceClient,
    id: &Value,
    collection: &Value,
) -> ImportSourceResult<ImportSourceRecords> {
    let answer = client.get_json(&docs_url(client, &format!("articles/{}", id.text()))).await?;
    let article = &answer["article"];
    let path = format!("collections/{}/categories", collection["id"].text());
    let categories = list_docs(client, &path, "categories").read_all(client).await;
    let categories = Value::from(default_if_missing(categories)?);

    let category = categories.find_by("id", &article["categories"][0]);
    let position = article_position(&category["order"], &Value::Null);
    let text = OldArticleText {
        locale: String::new(),
        title: article["name"].text(),
        category: category["name"].text_or(&collection["name"]),
        body: OldText::Html(article["text"].text()),
        draft: article["status"] != "published",
        url: article["publicUrl"].text(),
    };
    let staff_only = collection["visibility"] != "public";
    let external_id = qualify_id(&client.login, id);
    article_record(
        &client.login,
        OldArticle { external_id, staff_only, position, texts: vec![text] },
    )
    .await
}
