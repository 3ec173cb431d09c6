//! Compares any history of changes with a simple model.

use super::{DeskSubject, sample_account, sample_attachment_record, sample_site, site_id};
use crate::desk::{DeskStoreError, Versioned};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, AttachmentId, SiteId};
use frontdesk_core::site::{AgentAccount, AttachmentRecord, SiteConfig};
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};
use std::collections::BTreeMap;

const TESTED_HISTORIES: u32 = 32;
/// Only a few names, so that the changes of a history conflict.
const SITE_NAMES: [&str; 3] = ["one", "two", "three"];
const EMAILS: [&str; 3] = ["a@x", "b@x", "c@x"];
const MAX_ID: u128 = 4;
const ISSUERS_AND_SUBJECTS: [(&str, &str); 4] = [("a", "1"), ("a", "2"), ("b", "1"), ("b", "2")];

fn sample_identity(n: usize) -> OidcIdentity {
    let (issuer, subject) = ISSUERS_AND_SUBJECTS[n];
    OidcIdentity { issuer: issuer.into(), subject: subject.into() }
}

#[derive(Debug, Clone)]
enum DeskOperation {
    /// `version_offset` is the difference between the version in the change and the right one.
    PutSite {
        site: usize,
        key: usize,
        title: u8,
        version_offset: i8,
    },
    AddAccount {
        site: usize,
        id: u128,
        address: usize,
    },
    SetPassword {
        site: usize,
        id: u128,
        hash: u8,
    },
    Bind {
        site: usize,
        id: u128,
        identity_index: usize,
    },
    Unbind {
        site: usize,
        id: u128,
    },
    AddAttachment {
        site: usize,
        id: u128,
        size: u32,
    },
    Reopen,
}

fn any_desk_operation() -> impl Strategy<Value = DeskOperation> {
    let (site, id) = (0..SITE_NAMES.len(), 1..=MAX_ID);
    let version_offset = prop_oneof![4 => Just(0_i8), 1 => Just(-1), 1 => Just(1)];
    prop_oneof![
        4 => (site.clone(), 0..SITE_NAMES.len(), any::<u8>(), version_offset)
            .prop_map(|(site, key, title, version_offset)| DeskOperation::PutSite {
                site,
                key,
                title,
                version_offset,
            }),
        4 => (site.clone(), id.clone(), 0..EMAILS.len())
            .prop_map(|(site, id, address)| DeskOperation::AddAccount { site, id, address }),
        2 => (site.clone(), id.clone(), any::<u8>())
            .prop_map(|(site, id, hash)| DeskOperation::SetPassword { site, id, hash }),
        3 => (site.clone(), id.clone(), 0..ISSUERS_AND_SUBJECTS.len())
            .prop_map(|(site, id, identity_index)| DeskOperation::Bind {
                site,
                id,
                identity_index,
            }),
        1 => (site.clone(), id.clone()).prop_map(|(site, id)| DeskOperation::Unbind { site, id }),
        2 => (site, id, any::<u32>())
            .prop_map(|(site, id, size)| DeskOperation::AddAttachment { site, id, size }),
        1 => Just(DeskOperation::Reopen),
    ]
}

#[derive(Default)]
struct DeskModel {
    sites: BTreeMap<SiteId, Versioned<SiteConfig>>,
    accounts: BTreeMap<AgentId, AgentAccount>,
    password_hashes: BTreeMap<AgentId, String>,
    attachments: BTreeMap<AttachmentId, AttachmentRecord>,
    bindings: BTreeMap<(SiteId, OidcIdentity), AgentId>,
}

impl DeskModel {
    fn site_version(&self, id: &SiteId) -> u64 {
        self.sites.get(id).map_or(0, |site| site.version)
    }

    fn put_site_if_unchanged(
        &mut self,
        value: SiteConfig,
        expected: u64,
    ) -> Result<u64, DeskStoreError> {
        let version = self.site_version(&value.id);
        let others = || self.sites.values().filter(|other| other.value.id != value.id);
        if version != expected {
            return Err(super::site_version_conflict(version));
        }
        if others().any(|other| other.value.widget_key == value.widget_key) {
            return Err(DeskStoreError::Taken("site key"));
        }
        let version = version + 1;
        self.sites.insert(value.id.clone(), Versioned { version, value });
        Ok(version)
    }

    fn add_account(&mut self, added: AgentAccount) -> Result<(), DeskStoreError> {
        let has_same_email =
            |other: &AgentAccount| other.site == added.site && other.email == added.email;
        if self.accounts.contains_key(&added.id) || self.accounts.values().any(has_same_email) {
            return Err(DeskStoreError::Taken("account"));
        }
        if !self.sites.contains_key(&added.site) {
            return Err(DeskStoreError::Missing("site"));
        }
        self.accounts.insert(added.id, added);
        Ok(())
    }

    fn set_password_hash(
        &mut self,
        site: &SiteId,
        id: AgentId,
        hash: String,
    ) -> Result<(), DeskStoreError> {
        match self.accounts.get_mut(&id).filter(|account| account.site == *site) {
            Some(account) => {
                let before = self.password_hashes.insert(id, hash.clone());
                account.token_generation += u32::from(before != Some(hash));
                Ok(())
            }
            None => Err(DeskStoreError::Missing("account")),
        }
    }

    fn find_account(&self, site: &SiteId, id: AgentId) -> Result<&AgentAccount, DeskStoreError> {
        let found = self.accounts.get(&id).filter(|account| account.site == *site);
        found.ok_or(DeskStoreError::Missing("account"))
    }

    fn bind_identity(
        &mut self,
        site: &SiteId,
        id: AgentId,
        identity: OidcIdentity,
    ) -> Result<(), DeskStoreError> {
        self.find_account(site, id)?;
        let has_other_identity = |((_, other), account): (&(SiteId, OidcIdentity), &AgentId)| {
            *account == id && other.issuer == identity.issuer && *other != identity
        };
        let key = (site.clone(), identity.clone());
        let has_another = self.bindings.get(&key).is_some_and(|account| *account != id);
        if has_another || self.bindings.iter().any(has_other_identity) {
            return Err(DeskStoreError::Taken("identity"));
        }
        self.bindings.insert(key, id);
        Ok(())
    }

    fn unbind_identities_and_revoke_tokens(
        &mut self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        self.find_account(site, id)?;
        self.bindings.retain(|_, account| *account != id);
        let account = self.accounts.get_mut(&id).expect("it was found");
        account.token_generation += 1;
        Ok(account.token_generation)
    }

    fn add_attachment_record(&mut self, added: AttachmentRecord) -> Result<(), DeskStoreError> {
        if self.attachments.contains_key(&added.id) {
            return Err(DeskStoreError::Taken("attachment id"));
        }
        if !self.sites.contains_key(&added.site) {
            return Err(DeskStoreError::Missing("site"));
        }
        self.attachments.insert(added.id, added);
        Ok(())
    }
}

async fn run_operation_and_compare(
    subject: &mut dyn DeskSubject,
    model: &mut DeskModel,
    operation: DeskOperation,
) {
    let desk = subject.desk_store();
    match operation {
        DeskOperation::PutSite { site: site_index, key, title, version_offset } => {
            let key = format!("pk_{key}");
            let put = SiteConfig {
                title: title.to_string(),
                ..sample_site(SITE_NAMES[site_index], &key)
            };
            let expected = model.site_version(&put.id).saturating_add_signed(version_offset.into());
            let outcome = desk.put_site_if_unchanged(put.clone(), expected).await;
            assert_eq!(outcome, model.put_site_if_unchanged(put, expected));
        }
        DeskOperation::AddAccount { site, id, address } => {
            let added = sample_account(SITE_NAMES[site], id, EMAILS[address]);
            let outcome = super::add_account(&*desk, &added).await;
            assert_eq!(outcome, model.add_account(added));
        }
        DeskOperation::SetPassword { site, id, hash } => {
            let (site, id) = (site_id(SITE_NAMES[site]), super::agent_id(id));
            let outcome = desk.set_password_hash(&site, id, hash.to_string()).await;
            assert_eq!(outcome, model.set_password_hash(&site, id, hash.to_string()));
        }
        DeskOperation::Bind { site, id, identity_index } => {
            let (site, id, identity) =
                (site_id(SITE_NAMES[site]), super::agent_id(id), sample_identity(identity_index));
            let outcome = desk.bind_identity(&site, id, &identity).await;
            assert_eq!(outcome, model.bind_identity(&site, id, identity));
        }
        DeskOperation::Unbind { site, id } => {
            let (site, id) = (site_id(SITE_NAMES[site]), super::agent_id(id));
            assert_eq!(
                desk.unbind_identities_and_revoke_tokens(&site, id).await,
                model.unbind_identities_and_revoke_tokens(&site, id)
            );
        }
        DeskOperation::AddAttachment { site, id, size } => {
            let added = AttachmentRecord {
                size_bytes: size,
                ..sample_attachment_record(SITE_NAMES[site], id)
            };
            let outcome = desk.add_attachment_record(added.clone()).await;
            assert_eq!(outcome, model.add_attachment_record(added));
        }
        DeskOperation::Reopen => {
            drop(desk);
            subject.crash_and_reopen_store().await;
        }
    }
}

/// Compares the results of all lookups.
async fn compare_lookups(subject: &dyn DeskSubject, model: &DeskModel) {
    let desk = subject.desk_store();
    let sites: Vec<_> = model.sites.values().cloned().collect();
    assert_eq!(desk.list_sites().await, Ok(sites));
    for n in 0..SITE_NAMES.len() {
        let key = format!("pk_{n}");
        let by_key = model.sites.values().find(|site| site.value.widget_key == key);
        assert_eq!(desk.find_site_by_widget_key(&key).await, Ok(by_key.cloned()));
    }
    for site in SITE_NAMES.map(site_id) {
        assert_eq!(desk.find_site(&site).await, Ok(model.sites.get(&site).cloned()));
        let mut site_accounts: Vec<_> =
            model.accounts.values().filter(|account| account.site == site).cloned().collect();
        site_accounts.sort_by(|a, b| a.email.cmp(&b.email));
        assert_eq!(desk.list_accounts(&site).await.as_ref(), Ok(&site_accounts));
        for email in EMAILS {
            let by_email = site_accounts.iter().find(|account| account.email == email);
            assert_eq!(desk.find_account_by_email(&site, email).await, Ok(by_email.cloned()));
        }
        for identity in (0..ISSUERS_AND_SUBJECTS.len()).map(sample_identity) {
            let id = model.bindings.get(&(site.clone(), identity.clone()));
            let bound = id.and_then(|id| model.accounts.get(id));
            assert_eq!(desk.find_account_by_identity(&site, &identity).await, Ok(bound.cloned()));
        }
        for n in 1..=MAX_ID {
            let account_bindings = model.bindings.iter().filter(|((bound_site, _), account)| {
                *bound_site == site && **account == super::agent_id(n)
            });
            let identities: Vec<_> =
                account_bindings.map(|((_, identity), _)| identity.clone()).collect();
            assert_eq!(
                desk.list_account_identities(&site, super::agent_id(n)).await,
                Ok(identities)
            );
            let by_id = site_accounts.iter().find(|account| account.id == super::agent_id(n));
            assert_eq!(desk.find_account(&site, super::agent_id(n)).await, Ok(by_id.cloned()));
            let file =
                model.attachments.get(&super::attachment_id(n)).filter(|file| file.site == site);
            assert_eq!(
                desk.find_attachment_record(&site, super::attachment_id(n)).await,
                Ok(file.cloned())
            );
        }
    }
}

/// Outcomes and lookups agree with the model for any history. After a failure, proptest prints the
/// seed of the history.
pub fn desk_store_agrees_with_model<S: DeskSubject>(new: impl AsyncFn() -> S) {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let config = Config { cases: TESTED_HISTORIES, failure_persistence: None, ..Config::default() };
    let histories = prop::collection::vec(any_desk_operation(), 1..40);
    let result = TestRunner::new(config).run(&histories, |history| {
        runtime.block_on(async {
            let (mut subject, mut model) = (new().await, DeskModel::default());
            for operation in history {
                run_operation_and_compare(&mut subject, &mut model, operation).await;
            }
            compare_lookups(&subject, &model).await;
        });
        Ok(())
    });
    if let Err(failure) = result {
        panic!("{failure}");
    }
}
