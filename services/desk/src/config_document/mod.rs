//! Applies a site's configuration from a document. The whole document is checked and compared with
//! the current configuration first. A document with any problem must change nothing.

mod agent_queue_rules;
#[cfg(test)]
mod agent_queue_rules_tests;
mod alarms;
mod calendars;
mod change_lines;
mod document_check;
#[cfg(test)]
mod hostile_document_tests;
mod identity;
mod preview_config;
mod privacy;
mod routes;
#[cfg(test)]
pub(crate) mod tests;
mod waiting_limits;
mod yaml_format;

pub use preview_config::{ConfigPreview, preview_config};

pub(crate) use alarms::with_document_defaults;

use crate::accounts::NewAgent;
use crate::audit_log;
use crate::error::DeskError;
use crate::service::DeskService;
use document_check::CheckedDocument;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::{
    AgentAccount, ApplySiteConfigResult, CreatedAccountWithPassword, SiteConfig, SiteConfigProblem,
};
use frontdesk_store::desk::Versioned;
use yaml_format::{SiteConfigDocument, YamlAgent};

/// Limit for a document. 10,000 agents at 200 bytes are 2 MB.
const MAX_DOCUMENT_BYTES: usize = 3 * 1024 * 1024;

impl DeskService {
    /// Applies a document. Without `author` it only returns the changes.
    ///
    /// The changes are written to the audit log first. The site is only changed if it still has the
    /// version that they were calculated for. Accounts are changed after the site, one by one; if
    /// this fails, applying the same document again completes it.
    pub(crate) async fn apply_config_document(
        &self,
        site: &SiteId,
        text: &str,
        author: Option<AuditAuthor>,
    ) -> Result<ApplySiteConfigResult, DeskError> {
        let stored = self.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
        let accounts = self.store.list_accounts(site).await?;
        let checked = match parse_config_document(text)
            .and_then(|document| document_check::check_document(document, &stored.value, &accounts))
        {
            Ok(checked) => checked,
            Err(problems) => {
                return Ok(ApplySiteConfigResult { problems, ..ApplySiteConfigResult::default() });
            }
        };
        let mut applied = ApplySiteConfigResult {
            version: stored.version,
            change_lines: describe_config_changes(&stored.value, &accounts, &checked),
            ..ApplySiteConfigResult::default()
        };
        if let Some(author) = author
            && !applied.change_lines.is_empty()
        {
            let version = stored.version + u64::from(stored.value != checked.site);
            let entry = audit_log::config_change_audit_entry(
                site.clone(),
                author,
                version,
                &applied.change_lines,
            );
            self.write_audit_entry(entry).await?;
            let (version, created_accounts) =
                self.save_site_and_accounts(stored, &accounts, checked).await?;
            (applied.version, applied.created_accounts) = (version, created_accounts);
            self.clear_caches();
        }
        Ok(applied)
    }

    async fn save_site_and_accounts(
        &self,
        stored: Versioned<SiteConfig>,
        accounts: &[AgentAccount],
        checked: CheckedDocument,
    ) -> Result<(u64, Vec<CreatedAccountWithPassword>), DeskError> {
        let site = checked.site.id.clone();
        let version = match stored.value == checked.site {
            true => stored.version,
            false => self.store.put_site_if_unchanged(checked.site, stored.version).await?,
        };
        let mut created_accounts = Vec::new();
        for agent in checked.agents {
            match accounts.iter().find(|account| account.email == agent.email) {
                Some(account) => {
                    let updated = document_check::account_with_document_changes(account, &agent);
                    // Otherwise connections with an API key would continue as a person's.
                    let is_no_longer_bot = account.profile.bot && !updated.profile.bot;
                    if updated != *account {
                        self.store.change_account(updated).await?;
                    }
                    if is_no_longer_bot {
                        self.store.revoke_account_tokens(&site, account.id).await?;
                    }
                }
                None => {
                    created_accounts.push(self.create_account_from_yaml(site.clone(), agent).await?)
                }
            }
        }
        Ok((version, created_accounts))
    }

    async fn create_account_from_yaml(
        &self,
        site: SiteId,
        agent: YamlAgent,
    ) -> Result<CreatedAccountWithPassword, DeskError> {
        let created = self
            .create_agent(NewAgent {
                site,
                email: agent.email.clone(),
                role: agent.role.into(),
                profile: agent.to_agent_profile(),
                password: None,
            })
            .await?;
        if agent.disabled {
            let account =
                self.store.find_account(&created.account.site, created.account.id).await?;
            let account = account.ok_or(DeskError::NotFound("account"))?;
            self.store
                .change_account(document_check::account_with_document_changes(&account, &agent))
                .await?;
        }
        Ok(CreatedAccountWithPassword {
            email: agent.email,
            password: created.password.reveal().to_owned(),
        })
    }
}

fn parse_config_document(text: &str) -> Result<SiteConfigDocument, Vec<SiteConfigProblem>> {
    if text.len() > MAX_DOCUMENT_BYTES {
        let reason = format!("the document is longer than {MAX_DOCUMENT_BYTES} bytes");
        return Err(vec![SiteConfigProblem { line: 1, column: 1, reason }]);
    }
    serde_saphyr::from_str(text).map_err(|error| {
        let location = error.location();
        let (line, column) = location.map_or((1, 1), |at| (at.line(), at.column()));
        // Only the first line: the others repeat the position and the surrounding text.
        let message = error.without_snippet().to_string();
        let reason = message.lines().next().unwrap_or_default().to_owned();
        vec![SiteConfigProblem { line, column, reason }]
    })
}

fn describe_config_changes(
    site: &SiteConfig,
    accounts: &[AgentAccount],
    checked: &CheckedDocument,
) -> Vec<String> {
    let mut changes = Vec::new();
    if site.title != checked.site.title {
        changes.push(format!("~ title: {} -> {}", site.title, checked.site.title));
    }
    if site.origins != checked.site.origins {
        let shown = |site: &SiteConfig| serde_json::json!(site.origins);
        changes.push(format!("~ origins: {} -> {}", shown(site), shown(&checked.site)));
    }
    if site.default_queue != checked.site.default_queue {
        let (before, now) = (&site.default_queue, &checked.site.default_queue);
        changes.push(format!("~ default_queue: {before} -> {now}"));
    }
    for (name, before, now) in [
        ("away_after_missed", site.away_after_missed, checked.site.away_after_missed),
        ("proof_of_work_bits", site.proof_of_work_bits, checked.site.proof_of_work_bits),
    ] {
        if before != now {
            let shown = |number: Option<u32>| serde_json::json!(number);
            changes.push(format!("~ {name}: {} -> {}", shown(before), shown(now)));
        }
    }
    let (before, now) =
        (yaml_format::to_yaml_queues(site), yaml_format::to_yaml_queues(&checked.site));
    for queue in &now {
        let old = before.iter().find(|old| old.name == queue.name);
        changes.extend(change_lines::describe_object_changes(
            &format!("queue {}", queue.name),
            old,
            Some(queue),
        ));
    }
    for removed in before.iter().filter(|old| now.iter().all(|queue| queue.name != old.name)) {
        changes.extend(change_lines::describe_object_changes(
            &format!("queue {}", removed.name),
            Some(removed),
            None,
        ));
    }
    changes.extend(identity::describe_identity_changes(&site.sign_in, &checked.site.sign_in));
    changes.extend(privacy::describe_privacy_changes(&site.privacy, &checked.site.privacy));
    changes.extend(calendars::describe_calendar_changes(&site.calendars, &checked.site.calendars));
    changes.extend(routes::describe_route_changes(&site.routes, &checked.site.routes));
    for agent in &checked.agents {
        let old = accounts.iter().find(|account| account.email == agent.email);
        let old = old.map(yaml_format::to_yaml_agent);
        changes.extend(change_lines::describe_object_changes(
            &format!("agent {}", agent.email),
            old.as_ref(),
            Some(agent),
        ));
    }
    changes
}
