//! Decides by the operator's rules who may sign in, and to which site. The provider has verified
//! the person before. This is pure logic without calls.

use super::rejection::{SignInProblem, SignInRejection};
use crate::settings::{OidcSettings, SiteAccessGrant};
use frontdesk_conversation::MAX_NAME_CHARS;
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::{
    AccountProof, OidcIdentity, ProviderEmailTrust,
};
use frontdesk_desk_rpc::sign_in::ProviderSignIn;
use serde_json::{Map, Value};

const GOOGLE_ISSUER: &str = "https://accounts.google.com";
const GMAIL_DOMAINS: [&str; 2] = ["gmail.com", "googlemail.com"];

/// The claims of a person, by name.
pub(super) type ProviderClaims = Map<String, Value>;

/// Whether the claims contain everything the rules need, so that no further request is necessary.
pub(super) fn has_required_claims(settings: &OidcSettings, claims: &ProviderClaims) -> bool {
    let needed = [settings.email_claim.as_str(), "email_verified"].into_iter();
    let of_grants = settings.grants.iter().filter_map(|grant| grant.claim.as_deref());
    needed.chain(of_grants).all(|name| find_claim(claims, name).is_some())
}

/// Admits a person, only to `site` if one is named.
pub(super) fn admit_person(
    settings: &OidcSettings,
    (identity, claims): (OidcIdentity, &ProviderClaims),
    site: Option<&SiteId>,
    proof: Option<AccountProof>,
    (at, origin): (Timestamp, &str),
) -> Result<ProviderSignIn, SignInRejection> {
    let unverified =
        |reason: &'static str| SignInRejection::new(SignInProblem::UnverifiedEmail, reason);
    let email = find_claim(claims, &settings.email_claim).and_then(Value::as_str);
    let email = email.map(|text| text.trim().to_lowercase()).filter(|text| !text.is_empty());
    let email = email.ok_or_else(|| unverified("the provider sent no email address"))?;

    let domain = email.rsplit_once('@').map_or("", |(_, domain)| domain);
    let email_trust = match find_claim(claims, "email_verified") {
        Some(Value::Bool(true)) => ProviderEmailTrust::Verified,
        // Some providers send this as text.
        Some(Value::String(text)) if text == "true" => ProviderEmailTrust::Verified,
        None | Some(Value::Null) if settings.trusts_domain(domain) => {
            ProviderEmailTrust::TrustedDomain(proof)
        }
        None | Some(Value::Null) => {
            return Err(unverified(
                "email_verified is absent, and trusted_domains lacks the domain",
            ));
        }
        Some(_) => return Err(unverified("the provider has not verified the email address")),
    };

    if !settings.allows_domain(domain) {
        return Err(SignInRejection::new(
            SignInProblem::NotAllowed,
            "the domain of the email address is not in allowed_domains",
        ));
    }

    if !settings.allowed_domains.is_empty() && is_personal_google_account(settings, claims, domain)
    {
        return Err(SignInRejection::new(
            SignInProblem::NotAllowed,
            "a personal Google account does not count for allowed_domains",
        ));
    }

    let is_for_site = |grant: &&SiteAccessGrant| site.is_none_or(|site| *site == grant.site);
    let grant =
        settings.grants.iter().filter(is_for_site).find(|grant| grant_matches(grant, claims));
    let grant = grant.ok_or_else(|| {
        SignInRejection::new(SignInProblem::NotAllowed, "no rule in grants admits this person")
    })?;
    Ok(ProviderSignIn {
        site: grant.site.clone(),
        identity,
        name: display_name(claims, &settings.name_claim, &email),
        email,
        email_trust,
        role: grant.role.map(Into::into),
        create_account: settings.create_accounts,
        at,
        client_address: origin.to_owned(),
    })
}

/// Anybody who has once received email at a company's address can keep a Google account with it, also
/// after leaving. Only the accounts that the company manages have the claim `hd`.
fn is_personal_google_account(
    settings: &OidcSettings,
    claims: &ProviderClaims,
    domain: &str,
) -> bool {
    settings.issuer.trim_end_matches('/') == GOOGLE_ISSUER
        && !GMAIL_DOMAINS.contains(&domain)
        && !claims.contains_key("hd")
}

fn grant_matches(grant: &SiteAccessGrant, claims: &ProviderClaims) -> bool {
    let Some(name) = &grant.claim else { return true };
    let has_value = |value: &Value| match value {
        Value::String(text) => grant.values.contains(text),
        Value::Bool(_) | Value::Number(_) => grant.values.contains(&value.to_string()),
        _ => false,
    };
    match find_claim(claims, name) {
        Some(Value::Array(values)) => values.iter().any(has_value),
        Some(value) => has_value(value),
        None => false,
    }
}

/// Finds a claim by its full name, or else by its path, such as `realm_access.roles`.
fn find_claim<'a>(claims: &'a ProviderClaims, name: &str) -> Option<&'a Value> {
    claims.get(name).or_else(|| {
        let (first, rest) = name.split_once('.')?;
        rest.split('.').try_fold(claims.get(first)?, |value, part| value.get(part))
    })
}

/// The name to display. Without a usable one, it is taken from the email address.
fn display_name(claims: &ProviderClaims, claim: &str, email: &str) -> String {
    let given = find_claim(claims, claim).and_then(Value::as_str).unwrap_or_default();
    let clean_name = |text: &str| {
        let line = text.replace(char::is_control, "");
        Shortened::to_chars(line.trim(), MAX_NAME_CHARS).with_ellipsis().into_owned()
    };
    match clean_name(given) {
        name if name.is_empty() => clean_name(email.split('@').next().unwrap_or(email)),
        name => name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::override_fields;
    use frontdesk_core::principal::UserRole;
    use serde_json::json;

    fn admit_with(
        overrides: Value,
        claims: Value,
        site: Option<&str>,
    ) -> Result<ProviderSignIn, SignInProblem> {
        let mut settings = json!({
            "issuer": "https://login.example", "client_id": "c",
            "public_address": "https://chat.example",
            "grants": [
                { "site": "demo", "role": "supervisor", "claim": "groups", "values": ["leads"] },
                { "site": "demo", "claim": "realm.roles", "values": ["support", "sales"] },
                { "site": "other", "role": "agent", "claim": "staff", "values": ["true"] },
            ],
        });

        override_fields(&mut settings, &overrides);
        let settings: OidcSettings = serde_json::from_value(settings).unwrap();
        let mut all = json!({ "email": "Ana@Shop.Example", "email_verified": true });
        override_fields(&mut all, &claims);
        let site = site.map(|site| site.parse().unwrap());
        let identity = OidcIdentity::new("https://login.example", "ana").unwrap();
        let person = (identity, all.as_object().unwrap());
        admit_person(&settings, person, site.as_ref(), None, (Timestamp::ZERO, "here"))
            .map_err(|r| r.problem)
    }

    fn admit(claims: Value) -> Result<ProviderSignIn, SignInProblem> {
        admit_with(json!({}), claims, None)
    }

    #[test]
    fn first_matching_grant_decides_site_and_role() {
        let lead = admit(json!({ "groups": ["x", "leads"], "name": " Ana\u{7} " }));
        let lead = lead.unwrap();
        assert_eq!((lead.site.as_str(), lead.role), ("demo", Some(UserRole::Supervisor)));
        assert_eq!((lead.email.as_str(), lead.name.as_str()), ("ana@shop.example", "Ana"));
        assert!(!lead.create_account);
        assert_eq!(lead.identity.subject, "ana");
        let nested = json!({ "realm": { "roles": "sales" } });
        let agent = admit_with(json!({ "create_accounts": true }), nested, None).unwrap();
        assert_eq!((agent.role, agent.name.as_str(), agent.create_account), (None, "ana", true));
        let flat = admit(json!({ "realm.roles": ["support"] }));
        assert!(flat.is_ok());
        let both = json!({ "groups": "leads", "staff": true });
        assert_eq!(admit_with(json!({}), both, Some("other")).unwrap().site.as_str(), "other");
    }

    #[test]
    fn person_without_matching_grant_is_rejected() {
        for claims in
            [json!({}), json!({ "groups": ["lead", "Leads"] }), json!({ "groups": { "leads": 1 } })]
        {
            assert_eq!(admit(claims), Err(SignInProblem::NotAllowed));
        }
        let lead = || json!({ "groups": ["leads"] });
        assert_eq!(admit_with(json!({}), lead(), Some("other")), Err(SignInProblem::NotAllowed));
        let shop = json!({ "allowed_domains": ["SHOP.example"] });
        assert!(admit_with(shop, lead(), None).is_ok());
        let others = json!({ "allowed_domains": ["example", "evil.shop.example"] });
        assert_eq!(admit_with(others, lead(), None), Err(SignInProblem::NotAllowed));
    }

    #[test]
    fn allowed_domains_admit_no_personal_google_account_with_a_company_address() {
        let domains = ["shop.example", "gmail.com"];
        let google = json!({ "issuer": GOOGLE_ISSUER, "allowed_domains": domains });

        for (claims, is_admitted) in [
            (json!({ "staff": true }), false),
            (json!({ "staff": true, "hd": "shop.example" }), true),
            (json!({ "staff": true, "email": "ana@gmail.com" }), true),
        ] {
            let result = admit_with(google.clone(), claims.clone(), None);
            assert_eq!(result.is_ok(), is_admitted, "{claims}");
        }
    }

    #[test]
    fn unverified_email_is_rejected() {
        for verified in [json!(false), json!("false"), json!(1), json!(null), json!("yes")] {
            let claims = json!({ "groups": ["leads"], "email_verified": verified });
            assert_eq!(admit(claims), Err(SignInProblem::UnverifiedEmail));
        }
        let text = json!({ "groups": ["leads"], "email_verified": "true" });
        assert!(admit(text).is_ok());
        let none = json!({ "groups": ["leads"], "email": "" });
        assert_eq!(admit(none), Err(SignInProblem::UnverifiedEmail));
        let other = json!({ "email_claim": "upn" });
        assert_eq!(
            admit_with(other, json!({ "groups": ["leads"] }), None),
            Err(SignInProblem::UnverifiedEmail)
        );
    }
}
