//! An administrator's choices for a run: the old desk, and the mapping of its agents and inboxes.

use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::knowledge::websites::parse_website_url;
use frontdesk_proto::v1::{self, import_record::Record};
use frontdesk_rpc::ApiError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MAX_TOKEN_BYTES: usize = 4_096;
/// People paste the address of the page that they have open, or that of the API.
const PASTED_FOLDERS: [&str; 6] = ["admin", "agent", "api", "app", "hc", "v2"];

/// From the old desk's key in lower case to its target.
pub(super) type MappedNames = BTreeMap<String, String>;

#[derive(Serialize, Deserialize)]
pub(super) struct ImportSettings {
    /// Without its tokens.
    pub(super) login: v1::ImportLogin,
    pub(super) author: AuditAuthor,
    pub(super) agents: MappedNames,
    pub(super) inboxes: MappedNames,
    pub(super) is_first_run: bool,
}

impl ImportSettings {
    pub(super) fn apply_mapping(&self, record: &mut v1::ImportRecord) {
        let Some(Record::Conversation(conversation)) = &mut record.record else { return };
        let queue = self.inboxes.get(&conversation.queue.to_lowercase());
        conversation.queue = queue.cloned().unwrap_or_default();

        let v1::ImportedConversation { messages, assignee, .. } = conversation;
        let authors = messages.iter_mut().filter_map(|message| message.agent.as_mut());
        for agent in authors.chain(assignee.as_mut()) {
            let key = if agent.email.is_empty() { &agent.name } else { &agent.email };
            if let Some(target) = self.agents.get(&key.to_lowercase()) {
                agent.email.clone_from(target);
            }
        }
    }
}

pub(super) fn parse_targets(
    field: &str,
    mappings: Vec<v1::ImportMapping>,
    exists: impl Fn(&str) -> bool,
) -> Result<MappedNames, ApiError> {
    let mut targets = MappedNames::new();
    for v1::ImportMapping { key, target, .. } in mappings {
        if !target.is_empty() && !exists(&target) {
            return Err(ApiError::invalid_field(field, format!("this site has no `{target}`")));
        }
        targets.insert(key.to_lowercase(), target);
    }
    Ok(targets)
}

pub(super) fn parse_login(given: Option<v1::ImportLogin>) -> Result<v1::ImportLogin, ApiError> {
    let given = given.unwrap_or_default();
    if given.source() == v1::ImportSource::Unspecified {
        return Err(ApiError::invalid_field("login.source", "is required"));
    }
    if given.token.trim().is_empty() {
        return Err(ApiError::invalid_field("login.token", "is required"));
    }

    let url = parse_website_url(&given.url)
        .map_err(|problem| ApiError::field_problem("login.url", &problem))?;
    let folders = url.path().split('/').take_while(|folder| !PASTED_FOLDERS.contains(folder));
    let path = Vec::from_iter(folders).join("/");

    Ok(v1::ImportLogin {
        source: given.source,
        url: url.origin().ascii_serialization() + path.trim_end_matches('/'),
        user: parse_token("login.user", &given.user)?,
        token: parse_token("login.token", &given.token)?,
        docs_token: parse_token("login.docs_token", &given.docs_token)?,
    })
}

pub(super) fn parse_token(field: &str, pasted: &str) -> Result<String, ApiError> {
    let token = pasted.trim();
    if token.len() > MAX_TOKEN_BYTES || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(ApiError::invalid_field(
            field,
            "must be at most 4 KiB of ASCII, without spaces",
        ));
    }
    Ok(token.into())
}

/// All runs get the same name, also if they use different tokens.
pub(super) fn name_import_source(login: &v1::ImportLogin) -> String {
    match login.source() {
        v1::ImportSource::Chatwoot if !login.user.is_empty() => {
            format!("{}/app/accounts/{}", login.url, login.user)
        }
        _ => login.url.clone(),
    }
}
