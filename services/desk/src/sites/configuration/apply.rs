//! Applies a document: the site, its accounts and the new version are stored together or not at
//! all. The audit log gets its entry first.

use super::access_changes::{AccessChange, list_access_setting_changes, list_account_changes};
use super::change_lines::describe_changes;
use super::consequences::{list_destroyed_secrets, list_new_access, list_shorter_retention};
use super::export;
use super::guarded_settings::list_opened_settings;
use super::history::{self, CurrentConfig};
use super::key_limits::{describe_closed_account_change, describe_closed_settings};
use super::site_documents::SiteDocuments;
use super::taken_addresses::{MailboxServers, TakenEmailAddresses};
use crate::access::audit;
use crate::access::passwords::Password;
use crate::shared::error::DeskError;
use crate::shared::site_records::site_change_audit_entry;
use crate::sites::config_history::store::{ConfigChange, StoredConfigVersion};
use crate::sites::configuration::documents::document_base::DocumentBase;
use crate::sites::configuration::outcome::{
    ApplyOptions, ApplySiteConfigResult, Consequence, ConsequenceKind, CreatedAccountWithPassword,
    DocumentSource, SiteConfigProblem,
};
use crate::sites::configuration::read_document::{
    CheckedDocument, accounts_of_document, read_document,
};
use crate::sites::configuration::renamed_choices::describe_renamed_choices;
use crate::sites::images::sweep_unused_images;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::access::audit::{AuditAuthor, AuditEntry};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::desk::{ChangeAttempts, Versioned};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Sensitive changes that an error or an email names.
const MAX_NAMED_CHANGES: usize = 5;

/// The changes that applying a valid document would store.
struct PlannedChange {
    site: SiteConfig,
    changed_accounts: Vec<AgentAccount>,
    new_accounts: Vec<AgentAccount>,
    /// The whole configuration afterwards, as JSON.
    document: String,
    change_lines: Vec<String>,
    access_changes: Vec<AccessChange>,
    consequences: Vec<Consequence>,
    kept_parts: Vec<String>,
    is_restore: bool,
}

impl SiteDocuments {
    /// Without `author` it only returns the changes.
    pub(crate) async fn apply_site_config(
        &self,
        site: &SiteId,
        text: &str,
        options: ApplyOptions,
        author: Option<AuditAuthor>,
    ) -> Result<ApplySiteConfigResult, DeskError> {
        self.apply_with_mailbox(site, text, options, author, None).await
    }

    /// `mailbox` is about to be connected.
    pub(super) async fn apply_with_mailbox(
        &self,
        site: &SiteId,
        text: &str,
        options: ApplyOptions,
        author: Option<AuditAuthor>,
        mailbox: Option<(&EmailAddress, MailboxServers)>,
    ) -> Result<ApplySiteConfigResult, DeskError> {
        // The other sites that have an address of the document. Only its plan tells which those are.
        let mut claimants = Vec::new();
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            let current = Arc::new(self.load_current_config(site, None).await?);
            let version = current.history_entry.version.number;
            if let Some(expected) = options.expected_version.filter(|number| *number != version) {
                return Err(DeskError::StaleVersion { expected, current: version });
            }

            let mut result = ApplySiteConfigResult { version, ..ApplySiteConfigResult::default() };
            let text = text.to_owned();
            let base = current.clone();
            let mut taken_addresses =
                self.load_taken_email_addresses(&current.site.value, &claimants).await?;
            if let Some((address, servers)) = mailbox {
                taken_addresses.set_servers(address, servers);
            }
            let planned = self.document_worker.run_in_turn(move || {
                let checked = check_text(&text, options, &base, &taken_addresses);
                checked.map(|checked| plan_change(checked, options.source, &base))
            });
            let plan = match planned.await? {
                Ok(plan) => plan?,
                Err(problems) => return Ok(ApplySiteConfigResult { problems, ..result }),
            };

            let found = self.find_sites_with_addresses_of(&plan.site).await?;
            if found.iter().any(|one| !claimants.contains(one)) {
                claimants = found;
                continue;
            }

            frontdesk_rpc::check_format_is_active(plan.site.needed_format())?;
            result.kept_parts.clone_from(&plan.kept_parts);
            result.consequences.clone_from(&plan.consequences);
            if plan.is_restore {
                result.restored_json.clone_from(&plan.document);
            }
            if options.holds_sensitive_changes {
                result.held_changes = list_sensitive_changes(&plan, &current)?;
                if !result.held_changes.is_empty() {
                    return Ok(result);
                }
            }
            result.change_lines.clone_from(&plan.change_lines);

            let Some(author) = author.as_ref().filter(|_| !plan.change_lines.is_empty()) else {
                return Ok(result);
            };
            if let Some(created_accounts) = self.store_change(plan, &current, author).await? {
                return Ok(ApplySiteConfigResult {
                    version: version + 1,
                    created_accounts,
                    ..result
                });
            }
        }
        Err(history::keeps_changing_error())
    }

    /// The site as a document would leave it, or the document's problems.
    pub(crate) async fn check_draft_site(
        &self,
        site: &SiteId,
        text: &str,
        options: ApplyOptions,
    ) -> Result<Result<SiteConfig, Vec<SiteConfigProblem>>, DeskError> {
        let current = self.load_current_config(site, None).await?;
        let text = text.to_owned();
        let taken = self.load_taken_email_addresses(&current.site.value, &[]).await?;
        // A trial shows a draft of the settings pages, in which nothing is absent by chance.
        let options = ApplyOptions { source: DocumentSource::Edited, ..options };
        let check = move || {
            check_text(&text, options, &current, &taken).map(|checked| checked.document.site)
        };
        self.document_worker.run_in_turn(check).await
    }

    /// Two sites that claim an address at the same moment may both get it. The courier then rejects
    /// new email to it, and the next change of either site reports the conflict.
    async fn load_taken_email_addresses(
        &self,
        site: &SiteConfig,
        claimants: &[SiteConfig],
    ) -> Result<TakenEmailAddresses, DeskError> {
        // These show whether the site is alone.
        let mut first_sites = self.store.list_page_of_sites(None, 2).await?.sites;
        first_sites.retain(|other| other.id != site.id);

        let sites = first_sites.iter().chain(claimants).chain([site]);
        Ok(TakenEmailAddresses::of_other_sites(&site.id, sites, &self.domain_grants))
    }

    /// Returns `None` if another change came first.
    async fn store_change(
        &self,
        plan: PlannedChange,
        current: &CurrentConfig,
        author: &AuditAuthor,
    ) -> Result<Option<Vec<CreatedAccountWithPassword>>, DeskError> {
        let site = &current.site.value.id;
        let number = current.history_entry.version.number + 1;
        let mut new_accounts = Vec::new();
        let mut passwords = Vec::new();
        for account in plan.new_accounts {
            let email = account.email.clone();
            let password = Password::temporary(author.at);
            new_accounts.push((account, self.password_checker.hash_password(&password).await?));
            passwords
                .push(CreatedAccountWithPassword { email, password: password.reveal().into() });
        }

        let lines = &plan.change_lines;
        let entry =
            audit::config_change_audit_entry(site.clone(), author.clone(), number.into(), lines);
        let mut entries = vec![entry];
        for AccessChange { action, subject, details } in plan.access_changes {
            let entry = site_change_audit_entry(site, action, author.clone(), &details);
            entries.push(AuditEntry { subject, ..entry });
        }
        self.write_new_audit_entries(entries).await?;

        let widgets = [&current.site.value.widget, &plan.site.widget];
        let used_images: Vec<_> = widgets.iter().flat_map(|widget| widget.image_ids()).collect();
        sweep_unused_images(self, site, &used_images, author.at).await?;

        // Otherwise connections with an API key would continue as a person's.
        for account in plan.changed_accounts.iter().filter(|account| !account.profile.bot) {
            if current.accounts.iter().any(|old| old.id == account.id && old.profile.bot) {
                self.store.revoke_account_tokens(site, account.id).await?;
            }
        }

        let mut version = history::new_version(number, author.at, Some(author.into()), lines);
        version.is_restore = plan.is_restore;
        let with_changed_queues = list_changed_queues(&plan.changed_accounts, current);
        let change = ConfigChange {
            site: Versioned { version: current.site.version, value: plan.site },
            changed_accounts: plan.changed_accounts,
            with_changed_queues,
            new_accounts,
            history_entry: StoredConfigVersion { version, document: plan.document },
        };
        let is_stored = self.commit_unless_outdated(change).await?;
        Ok(is_stored.then_some(passwords))
    }
}

/// The ids of the accounts that get other queues.
fn list_changed_queues(changed: &[AgentAccount], current: &CurrentConfig) -> Vec<AgentId> {
    let has_other_queues = |new: &&AgentAccount| {
        let mut accounts = current.accounts.iter();
        accounts.any(|old| old.id == new.id && old.profile.queues != new.profile.queues)
    };
    changed.iter().filter(has_other_queues).map(|account| account.id).collect()
}

fn list_sensitive_changes(
    plan: &PlannedChange,
    current: &CurrentConfig,
) -> Result<Vec<String>, DeskError> {
    let settings = describe_closed_settings(&current.history_entry.document, &plan.document)?;
    let accounts = plan.changed_accounts.iter().chain(&plan.new_accounts);
    let accounts = accounts.filter_map(|account| describe_closed_account_change(account, current));
    let mut changes = Vec::from_iter(settings.into_iter().chain(accounts).take(MAX_NAMED_CHANGES));
    // Only a held document gets its confirmation, whichever settings are open to keys.
    if changes.is_empty() && plan.consequences.iter().any(|it| it.kind == ConsequenceKind::Destroys)
    {
        changes.push("destroy data".to_owned());
    }
    Ok(changes)
}

fn check_text(
    text: &str,
    options: ApplyOptions,
    current: &CurrentConfig,
    taken_addresses: &TakenEmailAddresses,
) -> Result<CheckedDocument, Vec<SiteConfigProblem>> {
    let base = DocumentBase {
        site: &current.site.value,
        accounts: &current.accounts,
        exported: &current.history_entry.document,
        prune: options.prune,
        source: options.source,
        taken_addresses,
    };
    read_document(text, &base, SystemClock.now())
}

fn plan_change(
    checked: CheckedDocument,
    source: DocumentSource,
    current: &CurrentConfig,
) -> Result<PlannedChange, DeskError> {
    let CheckedDocument { document: checked, kept_parts, withheld } = checked;
    let (mut changed_accounts, new_accounts) =
        accounts_of_document(&checked, &current.accounts, uuid::Uuid::now_v7);
    let mut accounts: BTreeMap<_, _> = current.accounts.iter().map(|a| (&a.email, a)).collect();
    changed_accounts.retain(|account| accounts.get(&account.email) != Some(&account));
    accounts.extend(changed_accounts.iter().chain(&new_accounts).map(|a| (&a.email, a)));

    let mut site = checked.site;
    site.update_reply_limits(accounts.values().copied());
    let document = export::export_json(&site, accounts.into_values())?;
    let mut change_lines = describe_changes(&current.history_entry.document, &document);
    change_lines.extend(describe_renamed_choices(&current.site.value.tickets, &site.tickets));

    let before = &current.site.value;
    let is_restore = source.is_earlier_version();
    let mut consequences = list_shorter_retention(before, &site);
    // A restore has set its secrets aside for an undo.
    if !is_restore {
        consequences.extend(list_destroyed_secrets(before, &site));
    }
    consequences.extend(list_opened_settings(&current.history_entry.document, &document, before));
    consequences.extend(list_new_access(before, &site, &new_accounts, is_restore));
    consequences.extend(withheld);

    let mut access_changes =
        list_account_changes(&current.accounts, &changed_accounts, &new_accounts);
    access_changes.extend(list_access_setting_changes(before, &site));
    Ok(PlannedChange {
        site,
        changed_accounts,
        new_accounts,
        document,
        change_lines,
        access_changes,
        consequences,
        kept_parts,
        is_restore,
    })
}
