//! Gives a new installation its site and its first administrator, by a link or from the settings.
//! Both are stored together, and only once.

pub(crate) mod dev_site;
mod further_sites;
mod load_test_site;
mod seller_sites;
#[cfg(test)]
mod tests;

pub(crate) use seller_sites::SellerSite;

use crate::access::account_store::add_accounts_statement;
use crate::access::accounts::Accounts;
use crate::access::audit;
use crate::access::audit_store::add_audit_entry_statement;
use crate::access::passwords::{Password, PasswordChecker};
use crate::settings::SetupSettings;
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::readable_slug::make_readable_slug;
use crate::shared::site_records::{SiteRecords, site_change_audit_entry};
use crate::shared::validate;
use crate::sites::configuration::SiteDocuments;
use crate::sites::configuration::new_site::new_site_config;
use derive_more::Deref;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::limits::is_load_test_site;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::sites::configuration::operator_terms::OperatorTerms;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_desk_store::desk::{FeatureTables, Statement};
use frontdesk_desk_store::sql;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::text_file::{read_secret_file, read_text_file};
use frontdesk_store::schema;
use serde_json::json;
use std::path::PathBuf;
use std::sync::Arc;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("setup")), personal_data: &[] },
    handlers: &[],
    jobs: &[],
};

const MIN_TOKEN_CHARS: usize = 24;
const MAX_SITE_ID_CHARS: usize = 40;
const DEFAULT_SITE_ID: &str = "main";
const ADMINISTRATOR_CAPACITY: u32 = 4;
const DEFAULT_ADMINISTRATOR_NAME: &str = "Administrator";

struct NewSite<'a> {
    document: String,
    /// Replaces that of the document.
    title: Option<String>,
    terms: OperatorTerms,
    administrator: AgentAccount,
    password: Option<&'a Password>,
    /// They run in the transaction that stores the site.
    further_changes: Vec<Statement>,
}

impl<'a> NewSite<'a> {
    /// `mark` records the setup.
    fn with_password(
        document: &str,
        administrator: AgentAccount,
        password: &'a Password,
        mark: Statement,
    ) -> Self {
        Self {
            document: document.to_owned(),
            title: None,
            terms: OperatorTerms::default(),
            administrator,
            password: Some(password),
            further_changes: vec![mark.or_taken("link")],
        }
    }
}

/// Creates sites.
#[derive(Deref)]
pub struct SiteSetup {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    password_checker: Arc<PasswordChecker>,
    documents: Arc<SiteDocuments>,
    accounts: Arc<Accounts>,
    settings: SetupSettings,
}

impl SiteSetup {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        password_checker: Arc<PasswordChecker>,
        documents: Arc<SiteDocuments>,
        accounts: Arc<Accounts>,
        settings: SetupSettings,
    ) -> Self {
        Self { desk, password_checker, documents, accounts, settings }
    }

    pub async fn is_set_up(&self) -> Result<bool, DeskError> {
        Ok(self.find_setup().await?.is_some())
    }

    /// Creates what `desk.setup` declares. Later starts change nothing, and read none of its files.
    ///
    /// # Errors
    /// `Invalid` with a sentence for the operator, if the settings or the document have a problem.
    pub async fn set_up_from_settings(&self, operator: AuditAuthor) -> Result<(), DeskError> {
        if self.is_set_up().await? {
            return Ok(());
        }
        match self.create_declared_site(operator).await {
            // Another desk came first.
            Err(_) if self.is_set_up().await? => Ok(()),
            Err(error) => Err(DeskError::Invalid(format!("desk.setup: {error}"))),
            Ok(()) => Ok(()),
        }
    }

    async fn create_declared_site(&self, operator: AuditAuthor) -> Result<(), DeskError> {
        let settings = &self.settings;
        let fits_link = |c: char| c.is_ascii_alphanumeric() || "+/=-_".contains(c);
        let is_usable =
            |token: &str| token.len() >= MIN_TOKEN_CHARS && token.chars().all(fits_link);
        if !settings.token.as_deref().is_none_or(is_usable) {
            return Err(DeskError::Invalid("make the token with `openssl rand -hex 16`".into()));
        }

        let read = |path: &Option<PathBuf>,
                    read_file: fn(&std::path::Path) -> std::io::Result<String>| {
            let Some(path) = path else { return Ok(None) };
            let unreadable = |e| DeskError::Invalid(format!("cannot read {}: {e}", path.display()));
            read_file(path).map(Some).map_err(unreadable)
        };
        let document = read(&settings.document_file, read_text_file)?;
        let password = read(&settings.admin_password_file, read_secret_file)?;
        let password = password.as_ref().or(settings.admin_password.as_ref());
        let (email, password) = match (&settings.admin_email, password) {
            (Some(email), Some(text)) => (email, text.lines().next().unwrap_or_default()),
            (None, None) if document.is_none() => return Ok(()),
            _ => return Err(DeskError::Invalid("set both admin_email and admin_password".into())),
        };

        let site = settings.site.clone().map_or_else(|| DEFAULT_SITE_ID.parse(), Ok)?;
        let id = AgentId::from_uuid(uuid::Uuid::now_v7());
        let administrator = new_administrator(id, site, email, DEFAULT_ADMINISTRATOR_NAME)?;
        self.create_first_site(
            document.as_deref().unwrap_or("{}"),
            administrator,
            password,
            operator,
        )
        .await
    }

    pub(crate) async fn set_up_by_link(
        &self,
        request: v1::SetUpSiteRequest,
        id: AgentId,
        origin: SignInTimeAndAddress,
    ) -> Result<v1::SetUpSiteResponse, DeskError> {
        // The time for comparing hashes reveals nothing about the token.
        if self.settings.token.as_deref().map(hash_secret) != Some(hash_secret(&request.token)) {
            return Err(DeskError::NotFound("link"));
        }

        let mut created = Ok(());
        if !self.is_set_up().await? {
            let site = choose_site_id(&request.site_name, &request.origin)?;
            let administrator = new_administrator(id, site, &request.email, &request.name)?;
            let author = audit::account_as_author(&administrator, &origin);
            let document = json!({
                "title": validate::normalize_name(&request.site_name)?,
                "origins": Vec::from_iter(Some(request.origin).filter(|text| !text.is_empty())),
                "require_two_factor": request.require_two_factor,
            });
            created = self
                .create_first_site(&document.to_string(), administrator, &request.password, author)
                .await;
        }

        match self.find_setup().await? {
            Some((administrator, answer)) if administrator == id => Ok(answer),
            Some(_) => Err(DeskError::NotFound("link")),
            None => created.and(Err(ApiError::unavailable("the site was not stored").into())),
        }
    }

    async fn create_first_site(
        &self,
        document: &str,
        administrator: AgentAccount,
        password: &str,
        author: AuditAuthor,
    ) -> Result<(), DeskError> {
        let password = validate::check_new_password(password, &administrator.email).await?;
        let mark =
            sql!("INSERT INTO setup VALUES (TRUE, $1, $2)", administrator.site, administrator.id);
        let site = NewSite::with_password(document, administrator, &password, mark);
        self.store_new_site(site, author).await.map(drop)
    }

    /// One transaction stores the site, its accounts and the first entry of its audit log.
    async fn store_new_site(
        &self,
        new: NewSite<'_>,
        author: AuditAuthor,
    ) -> Result<SiteConfig, DeskError> {
        let id = new.administrator.site.clone();
        // A pass for the name of a load test could delete the site.
        if is_load_test_site(&id) || id.is_platform() || self.store.find_site(&id).await?.is_some()
        {
            return Err(DeskError::Taken("the name of the site"));
        }

        let mut blank = SiteConfig { terms: new.terms, ..new_site_config(id)? };
        blank.is_further_site = blank.belongs_to_seller() || self.has_ordinary_site().await?;
        let planning =
            self.documents.plan_new_site(new.document, blank, new.administrator, author.at);
        let (mut site, administrator, colleagues) = planning.await?;
        site.title = new.title.unwrap_or(site.title);

        let details = json!({ "administrator": administrator.email });
        let entry = site_change_audit_entry(&site.id, AuditAction::SET_UP_SITE, author, &details);
        // The administrator gives each colleague a link.
        let no_password = self.password_checker.hash_of_no_password();
        let hash = match new.password {
            Some(password) => self.password_checker.hash_password(password).await?,
            None => no_password.clone(),
        };
        let mut accounts = vec![(administrator, hash)];
        accounts.extend(colleagues.into_iter().map(|account| (account, no_password.clone())));

        let mut changes =
            vec![add_accounts_statement(&accounts), add_audit_entry_statement(&entry)];
        changes.extend(new.further_changes);
        self.store.put_site_together_with(&site, 0, changes).await?;
        Ok(site)
    }

    async fn has_ordinary_site(&self) -> Result<bool, DeskError> {
        let sites = self.store.list_site_versions().await?;
        Ok(sites.iter().any(|(site, _)| !is_load_test_site(site) && !site.is_platform()))
    }

    /// Returns the first administrator and their site.
    async fn find_setup(&self) -> Result<Option<(AgentId, v1::SetUpSiteResponse)>, DeskError> {
        let select = sql!(
            "SELECT administrator, site, COALESCE(key, '') FROM setup LEFT JOIN sites ON id = site"
        );
        let found = self.store.fetch_optional(select, |row| {
            Ok((row.read()?, v1::SetUpSiteResponse { site: row.read()?, site_key: row.read()? }))
        });
        Ok(found.await?)
    }
}

fn new_administrator(
    id: AgentId,
    site: SiteId,
    email: &str,
    name: &str,
) -> Result<AgentAccount, DeskError> {
    Ok(AgentAccount {
        id,
        site,
        email: validate::normalize_email(email)?,
        role: UserRole::Administrator,
        profile: AgentProfile {
            name: validate::normalize_name(name)?.into(),
            capacity: ADMINISTRATOR_CAPACITY,
            supervisor: true,
            ..AgentProfile::default()
        },
        disabled: false,
        token_generation: 0,
        sign_ins: Default::default(),
    })
}

/// "Tea & Co." gives `tea-co`. For a name such as "茶叶店", the website `https://www.chaye.example`
/// gives `chaye`.
fn choose_site_id(name: &str, origin: &str) -> Result<SiteId, DeskError> {
    let mut id = make_readable_slug(name, MAX_SITE_ID_CHARS);

    let host = origin.split_once("://").map_or("", |(_, host)| host);
    let (label, _) = host.trim_start_matches("www.").split_once('.').unwrap_or_default();
    // Neither an IP address nor the encoded form of a domain in another script is readable.
    if id.is_empty() && label.contains(char::is_alphabetic) && !label.starts_with("xn--") {
        id = make_readable_slug(label, MAX_SITE_ID_CHARS);
    }
    Ok(id.parse().or_else(|_| DEFAULT_SITE_ID.parse())?)
}
