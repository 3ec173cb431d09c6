//! Settings for signing in with an OpenID provider (`[gateway.oidc]`).

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::agents::StaffRole;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// An OpenID provider for agents and supervisors. `Debug` hides the secret.
#[derive(derive_more::Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[debug("OidcSettings {{ issuer: {issuer:?}, client_id: {client_id:?}, .. }}")]
#[serde(deny_unknown_fields)]
pub struct OidcSettings {
    /// The provider's issuer URL, exactly as the provider states it:
    /// `https://login.example/realms/shop`. It must use HTTPS, unless the provider runs on the same
    /// machine.
    pub issuer: String,
    /// The client id of Frontdesk at the provider.
    pub client_id: String,
    /// The client secret. Absent for a public client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_secret: Option<String>,
    /// A file with the client secret, used instead of `client_secret`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_secret_file: Option<PathBuf>,
    /// The address of the gateways for browsers: `https://chat.example`, or
    /// `https://shop.example/chat` behind a proxy that removes the path. The provider must allow
    /// its `/auth/oidc/callback` as a redirect URI.
    pub public_address: String,
    /// The provider's name on the sign-in button.
    #[serde(default = "OidcSettings::default_label")]
    pub label: String,
    /// What Frontdesk asks the provider for.
    #[serde(default = "OidcSettings::default_scopes")]
    pub scopes: Vec<String>,
    /// The claim with the email address. `email_verified` must be true, whatever this claim is
    /// called, or absent for `trusted_domains`.
    #[serde(default = "OidcSettings::default_email_claim")]
    pub email_claim: String,
    /// The claim with the display name.
    #[serde(default = "OidcSettings::default_name_claim")]
    pub name_claim: String,
    /// Email domains that may sign in. When empty, all may.
    #[serde(default)]
    pub allowed_domains: Vec<String>,
    /// Email domains that need no `email_verified`, which Microsoft Entra never sends. Only for an
    /// issuer that serves your company alone. Linking an existing account then needs its invitation
    /// or its password.
    #[serde(default)]
    pub trusted_domains: Vec<String>,
    /// Rules that admit people to sites. The first matching rule applies.
    pub grants: Vec<SiteAccessGrant>,
    /// Create an account at the first sign-in. Otherwise it must exist.
    #[serde(default)]
    pub create_accounts: bool,
    /// Email addresses that may still sign in with a password. When absent, all may.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_sign_in_emails: Option<Vec<String>>,
    /// Certificate authorities for the provider, as a PEM file. Without it, those of the system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

/// A rule that admits people to a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteAccessGrant {
    /// The site to which the rule admits people.
    #[schemars(with = "String")]
    pub site: SiteId,
    /// The role, applied at each sign-in. When absent, an account keeps its role, and a new account
    /// is an agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<StaffRole>,
    /// The claim to check, such as `groups` or `realm_access.roles` (a field within an object).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
    /// The claim must have one of these values. Without `claim`, the rule applies to everybody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<String>,
}

impl OidcSettings {
    fn default_label() -> String {
        "single sign-on".to_owned()
    }

    fn default_scopes() -> Vec<String> {
        ["openid", "email", "profile"].map(str::to_owned).to_vec()
    }

    fn default_email_claim() -> String {
        "email".to_owned()
    }

    fn default_name_claim() -> String {
        "name".to_owned()
    }

    /// Whether this email address may sign in with a password.
    pub(crate) fn allows_password_sign_in(&self, email: &str) -> bool {
        let listed = |list: &Vec<String>| list.iter().any(|one| one.eq_ignore_ascii_case(email));
        self.password_sign_in_emails.as_ref().is_none_or(listed)
    }

    pub(crate) fn allows_domain(&self, domain: &str) -> bool {
        let allowed = &self.allowed_domains;
        allowed.is_empty() || allowed.iter().any(|one| one.eq_ignore_ascii_case(domain))
    }

    pub(crate) fn trusts_domain(&self, domain: &str) -> bool {
        self.trusted_domains.iter().any(|one| one.eq_ignore_ascii_case(domain))
    }
}
