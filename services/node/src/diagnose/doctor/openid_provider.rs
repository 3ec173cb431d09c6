//! Checks the OpenID provider, if staff sign in through one.

use super::finding::DoctorFinding;
use frontdesk_gateway::{GatewaySettings, check_oidc_provider};
use std::time::Duration;

/// Limit for reading both the provider's configuration and its keys.
const PROVIDER_CHECK_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn check_openid_provider(settings: &GatewaySettings) -> Option<DoctorFinding> {
    let issuer = settings.oidc.as_ref()?.issuer.clone();
    let examination =
        tokio::time::timeout(PROVIDER_CHECK_TIMEOUT, check_oidc_provider(settings)).await;
    Some(evaluate_provider(&issuer, examination.unwrap_or(Some(Err("no answer in time".into())))?))
}

fn evaluate_provider(issuer: &str, examination: Result<(), String>) -> DoctorFinding {
    match examination {
        Ok(()) => DoctorFinding::new_passed(
            "gateway.oidc",
            format!("{issuer} answers, and its configuration is valid"),
        ),
        Err(reason) => DoctorFinding::new_failed(
            "gateway.oidc",
            format!("{issuer}: {reason}: check gateway.oidc.issuer, its ca and the network"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnose::doctor::finding::DoctorVerdict;
    use frontdesk_gateway::OidcSettings;

    #[tokio::test]
    async fn unreachable_provider_fails() {
        assert_eq!(check_openid_provider(&GatewaySettings::default()).await, None);
        let oidc: OidcSettings = toml::from_str(
            "issuer = \"https://127.0.0.1:1\"\nclient_id = \"f\"\npublic_address = \"https://f.example\"\n\
             [[grants]]\nsite = \"demo\"\nrole = \"agent\"\n",
        )
        .unwrap();
        let finding = check_openid_provider(&GatewaySettings {
            oidc: Some(oidc),
            ..GatewaySettings::default()
        })
        .await
        .unwrap();
        assert_eq!(finding.verdict, DoctorVerdict::Fail);
        assert!(finding.detail.starts_with("https://127.0.0.1:1: "), "{}", finding.detail);
        assert_eq!(evaluate_provider("https://p", Ok(())).verdict, DoctorVerdict::Ok);
    }
}
