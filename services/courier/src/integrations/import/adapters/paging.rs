//! Reads the lists of an old desk. A cursor is one parameter of a query, such as `page=2`. A link to
//! the next page is never followed, so an answer cannot send the token elsewhere.

use super::lenient_json::LenientJson as _;
use crate::integrations::import::adapter::ImportSourceResult;
use crate::integrations::import::client::ImportSourceClient;
use frontdesk_desk_core::integrations::import_jobs::ImportSourceFailure;
use frontdesk_desk_rpc::import_sources::ImportSourcePage;
use serde_json::Value;
use std::collections::BTreeSet;
use url::form_urlencoded::Serializer;

/// The bounds of a list that is read at once, such as the messages of a conversation.
const MAX_PAGES: usize = 1_000;
const MAX_LIST_BYTES: usize = 32 * 1024 * 1024;

pub(super) struct PagedList {
    pub(super) path: String,
    /// The place of the items in an answer, as a JSON Pointer.
    pub(super) items_pointer: String,
    /// Gets an answer, and its number if the pages have numbers.
    pub(super) find_next_cursor: fn(&Value, u32) -> Option<String>,
}

impl PagedList {
    /// The page's context is the rest of the answer.
    pub(super) async fn read_page(
        &self,
        client: &ImportSourceClient,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage> {
        let separator = if self.path.contains('?') { '&' } else { '?' };
        let query = cursor.map(|cursor| format!("{separator}{cursor}")).unwrap_or_default();
        let mut answer = client.get_json(&format!("{}{query}", self.path)).await?;

        let number = cursor.and_then(|cursor| cursor.strip_prefix("page=")?.parse().ok());
        let next_cursor = (self.find_next_cursor)(&answer, number.unwrap_or(1))
            .filter(|next| Some(next.as_str()) != cursor);

        let items = match answer.pointer_mut(&self.items_pointer).map(Value::take) {
            Some(Value::Array(items)) => items,
            // Help Scout leaves out an empty list.
            None if answer["page"]["totalElements"].is_number() => Vec::new(),
            _ => {
                return Err(ImportSourceFailure::Unusable(
                    "the answer lacks the expected list".into(),
                ));
            }
        };
        Ok(ImportSourcePage { items, context: answer, next_cursor })
    }

    /// Joins all pages to one, with the context of the first and each id once.
    pub(super) async fn join_pages(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<ImportSourcePage> {
        let mut joined = self.read_page(client, None).await?;
        let mut bytes = 0;
        let mut pages = 1;
        while let Some(cursor) = joined.next_cursor.take() {
            if pages >= MAX_PAGES || bytes > MAX_LIST_BYTES {
                return Err(ImportSourceFailure::Unusable("a list is too long".into()));
            }

            let page = self.read_page(client, Some(&cursor)).await?;
            pages += 1;
            bytes += page.items.iter().map(|item| item.to_string().len()).sum::<usize>();
            joined.items.extend(page.items);
            joined.next_cursor = page.next_cursor;
        }

        let mut ids = BTreeSet::new();
        joined.items.retain(|item| item["id"].is_null() || ids.insert(item["id"].text()));
        Ok(joined)
    }

    pub(super) async fn read_all(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<Value>> {
        Ok(self.join_pages(client).await?.items)
    }
}

/// Pages through one list for each parent, such as the articles of each collection. The cursor
/// begins with the parent's index, and the page's context is the parent.
pub(super) async fn read_nested_page(
    client: &ImportSourceClient,
    parents: &[Value],
    list_children: fn(&ImportSourceClient, &Value) -> PagedList,
    cursor: Option<&str>,
) -> ImportSourceResult<ImportSourcePage> {
    let (index, inner) = cursor.and_then(|cursor| cursor.split_once(' ')).unwrap_or_default();
    let index: usize = index.parse().unwrap_or(0);
    let Some(parent) = parents.get(index) else { return Ok(ImportSourcePage::default()) };

    let inner = (!inner.is_empty()).then_some(inner);
    let page = list_children(client, parent).read_page(client, inner).await?;
    let next_cursor = match page.next_cursor {
        Some(next) => Some(format!("{index} {next}")),
        None => (index + 1 < parents.len()).then(|| format!("{} ", index + 1)),
    };
    Ok(ImportSourcePage { items: page.items, context: parent.clone(), next_cursor })
}

/// A page travels between roles, so it sheds the large fields that its adapter does not read.
pub(super) fn without_fields(mut page: ImportSourcePage, fields: &[&str]) -> ImportSourcePage {
    for item in page.items.iter_mut().filter_map(Value::as_object_mut) {
        item.retain(|name, _| !fields.contains(&name.as_str()));
    }
    page
}

/// `None` for an empty value.
pub(super) fn encode_cursor(parameter: &str, value: &Value) -> Option<String> {
    let value = value.text();
    (!value.is_empty())
        .then(|| Serializer::new(String::new()).append_pair(parameter, &value).finish())
}

pub(super) fn next_numbered_page(number: u32, last_number: &Value) -> Option<String> {
    (number < last_number.number()?).then(|| format!("page={}", number + 1))
}

/// For a detail that may be deleted, or that the account's plan lacks.
pub(super) fn default_if_missing<T: Default>(
    answer: ImportSourceResult<T>,
) -> ImportSourceResult<T> {
    match answer {
        Err(ImportSourceFailure::Status(403 | 404 | 410)) => Ok(T::default()),
        answer => answer,
    }
}

pub(super) async fn get_or_null(
    client: &ImportSourceClient,
    path: &str,
) -> ImportSourceResult<Value> {
    default_if_missing(client.get_json(path).await)
}
