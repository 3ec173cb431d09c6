//! Checks keys and certificates without contacting other processes.

use super::finding::{DoctorFinding, DoctorVerdict};
use crate::keys;
use crate::settings::FrontdeskSettings;
use crate::settings::cluster_settings::load_cluster_tls;
use crate::shared::clock::now;
use crate::shared::plural::format_count;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_gateway::check_token_keys;
use frontdesk_rpc::tls::{
    CertificateValidity, INTERNAL_NAME, TlsError, TlsFiles, TlsIdentity, read_validities_in_file,
};

/// A certificate that expires within this time causes a warning.
const CERTIFICATE_WARNING_PERIOD: Millis = Millis::from_mins(14 * 24 * 60);
const MINUTES_PER_DAY: u64 = 24 * 60;

pub(super) fn check_keys_and_certificates(settings: &FrontdeskSettings) -> Vec<DoctorFinding> {
    let mut findings = vec![check_configured_voters(settings)];
    match &settings.cluster.tls {
        None => findings.push(DoctorFinding::new_warning(
            "cluster.tls",
            "not set: anybody who reaches an internal port has full access; \
             `frontdesk cluster certificates` creates certificates",
        )),
        Some(files) => {
            let loaded = load_cluster_tls(&settings.cluster);
            let name = Some(INTERNAL_NAME);
            findings.extend(check_tls(
                "cluster.tls",
                files,
                loaded.err(),
                name,
                DoctorVerdict::Fail,
            ));
        }
    }

    findings.extend(check_gateway_certificate(settings));
    let configured_files = [
        ("postgres.ca", &settings.postgres.ca),
        ("postgres.client_cert", &settings.postgres.client_cert),
        ("redis.ca", &settings.redis.ca),
        ("redis.client_cert", &settings.redis.client_cert),
    ];
    for (section, path) in configured_files {
        if let Some(path) = path {
            findings.extend(check_certificate_expiry(section, read_validities_in_file(path)));
        }
    }
    findings
}

pub(super) fn check_gateway_certificate(settings: &FrontdeskSettings) -> Vec<DoctorFinding> {
    let Some(files) = &settings.gateway.tls else { return Vec::new() };
    let loaded = TlsIdentity::load_certificates(files.clone());
    let host = public_host(settings);
    // Only a warning, because a proxy may present another certificate to browsers.
    check_tls("gateway.tls", files, loaded.err(), host.as_deref(), DoctorVerdict::Warn)
}

/// The host name under which browsers reach the gateways, if the settings reveal it.
fn public_host(settings: &FrontdeskSettings) -> Option<String> {
    let url = &settings.gateway.oidc.as_ref()?.public_address;
    let host = url.split_once("://")?.1.split('/').next()?;
    let host = host
        .rsplit_once(':')
        .filter(|(_, port)| port.parse::<u16>().is_ok())
        .map_or(host, |(h, _)| h);
    Some(host.trim_matches(['[', ']']).to_owned())
}

/// Checks when the certificates of a section expire, and that they have the name that clients use.
fn check_tls(
    section: &str,
    files: &TlsFiles,
    load_error: Option<TlsError>,
    host_name: Option<&str>,
    mismatch_verdict: DoctorVerdict,
) -> Vec<DoctorFinding> {
    if let Some(error) = load_error {
        return vec![DoctorFinding::new_failed(section, error.to_string())];
    }
    let mut findings = check_certificate_expiry(section, files.read_certificate_validities());
    let chain = read_validities_in_file(&files.cert).unwrap_or_default();
    if let Some((certificate, name)) = chain.first().zip(host_name) {
        let check = format!("{section} names");
        findings.push(evaluate_certificate_names(&check, certificate, name, mismatch_verdict));
    }
    findings
}

fn evaluate_certificate_names(
    check: &str,
    certificate: &CertificateValidity,
    host_name: &str,
    mismatch_verdict: DoctorVerdict,
) -> DoctorFinding {
    let covers = |name: &String| {
        let matches_wildcard = || {
            let domain = name.strip_prefix("*.")?;
            Some(host_name.split_once('.')?.1.eq_ignore_ascii_case(domain))
        };
        name.eq_ignore_ascii_case(host_name) || matches_wildcard().unwrap_or(false)
    };
    match certificate.names.iter().any(covers) {
        true => DoctorFinding::new_passed(check, host_name),
        false => DoctorFinding::new(
            check,
            mismatch_verdict,
            format!(
                "{} is valid for {}, but not for {host_name}: issue a certificate with that name",
                certificate.path.display(),
                if certificate.names.is_empty() {
                    "no host name".to_owned()
                } else {
                    certificate.names.join(", ")
                },
            ),
        ),
    }
}

fn check_configured_voters(settings: &FrontdeskSettings) -> DoctorFinding {
    let voters = &settings.cluster.voters;
    let mut ids: Vec<u64> = voters.iter().map(|voter| voter.id).collect();
    ids.sort_unstable();
    ids.dedup();
    let (verdict, detail) = match voters.len() {
        count if ids.len() < count => {
            (DoctorVerdict::Fail, "two voters have the same id: give each its own".to_owned())
        }
        count @ (1 | 3 | 5) => (DoctorVerdict::Ok, format_count(count, "founder")),
        count => (DoctorVerdict::Fail, format!("{count} voters: configure 1, 3 or 5")),
    };
    DoctorFinding::new("cluster.voters", verdict, detail)
}

pub(super) fn check_configured_token_keys(settings: &FrontdeskSettings) -> DoctorFinding {
    let mut gateway = settings.gateway.clone();
    if let Err(error) = keys::load_configured_token_keys(&mut gateway) {
        return DoctorFinding::new_failed("gateway.token_keys", error.to_string());
    }
    if !gateway.token_keys.is_empty()
        && let Err(error) = check_token_keys(&gateway.token_keys)
    {
        let detail = format!("{error}: each key needs its own kid and at least 32 bytes");
        return DoctorFinding::new_failed("gateway.token_keys", detail);
    }

    match gateway.token_keys.len() {
        0 => DoctorFinding::new_failed(
            "gateway.token_keys",
            "none: without common keys, a gateway rejects the tokens of the others",
        ),
        count => DoctorFinding::new_passed("gateway.token_keys", format_count(count, "key")),
    }
}

fn check_certificate_expiry(
    section: &str,
    terms: Result<Vec<CertificateValidity>, TlsError>,
) -> Vec<DoctorFinding> {
    match terms {
        Ok(terms) => terms.iter().map(|term| evaluate_certificate_validity(term, now())).collect(),
        Err(error) => vec![DoctorFinding::new_failed(section, error.to_string())],
    }
}

fn evaluate_certificate_validity(term: &CertificateValidity, now: Timestamp) -> DoctorFinding {
    let days = |millis: Millis| millis.get() / Millis::from_mins(MINUTES_PER_DAY).get();
    let check = format!("certificate {}", term.path.display());
    if now < term.valid_from {
        return DoctorFinding::new_failed(check, format!("{}: not valid yet", term.subject));
    }
    if now >= term.valid_until {
        let ago = days(now.since(term.valid_until));
        return DoctorFinding::new_failed(
            check,
            format!("{}: expired {} ago, renew it", term.subject, format_count(ago, "day")),
        );
    }

    let left = term.valid_until.since(now);
    let verdict =
        if left < CERTIFICATE_WARNING_PERIOD { DoctorVerdict::Warn } else { DoctorVerdict::Ok };
    DoctorFinding::new(
        check,
        verdict,
        format!("{}: valid for {}", term.subject, format_count(days(left), "more day")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_near_expiry_cause_warnings() {
        let day = Millis::from_mins(MINUTES_PER_DAY).get();
        let at = |n: u64| Timestamp::from_millis(n * day);
        let term = CertificateValidity {
            path: "cert.pem".into(),
            subject: "CN=x".into(),
            names: Vec::new(),
            valid_from: at(10),
            valid_until: at(100),
        };
        let verdict = |now| evaluate_certificate_validity(&term, at(now)).verdict;
        assert_eq!(verdict(9), DoctorVerdict::Fail);
        assert_eq!(verdict(10), DoctorVerdict::Ok);
        assert_eq!(verdict(90), DoctorVerdict::Warn);
        assert_eq!(verdict(100), DoctorVerdict::Fail);
    }

    #[test]
    fn certificate_must_cover_host_name() {
        let verdict = |names: &[&str], host_name| {
            let certificate = CertificateValidity {
                path: "cert.pem".into(),
                subject: "CN=x".into(),
                names: names.iter().map(ToString::to_string).collect(),
                valid_from: Timestamp::ZERO,
                valid_until: Timestamp::ZERO,
            };
            evaluate_certificate_names("x", &certificate, host_name, DoctorVerdict::Fail).verdict
        };
        assert_eq!(verdict(&["localhost", INTERNAL_NAME], INTERNAL_NAME), DoctorVerdict::Ok);
        assert_eq!(verdict(&["*.example"], "chat.example"), DoctorVerdict::Ok);
        assert_eq!(verdict(&["*.example"], "a.chat.example"), DoctorVerdict::Fail);
        assert_eq!(verdict(&["10.0.0.7"], "10.0.0.8"), DoctorVerdict::Fail);
        assert_eq!(verdict(&[], "chat.example"), DoctorVerdict::Fail);
    }

    #[test]
    fn duplicate_or_short_token_keys_fail() {
        let verdict = |keys: &[(&str, usize)]| {
            use base64::Engine as _;
            let secret = |len| base64::engine::general_purpose::STANDARD.encode(vec![7; len]);
            let mut settings = FrontdeskSettings::default();
            settings.gateway.token_keys = keys
                .iter()
                .map(|(kid, len)| frontdesk_gateway::TokenKey {
                    kid: (*kid).into(),
                    algorithm: Default::default(),
                    secret: secret(*len),
                    public_key: String::new(),
                })
                .collect();
            super::check_configured_token_keys(&settings).verdict
        };
        assert_eq!(verdict(&[("a", 32), ("b", 32)]), DoctorVerdict::Ok);
        assert_eq!(verdict(&[("a", 32), ("a", 32)]), DoctorVerdict::Fail);
        assert_eq!(verdict(&[("a", 16)]), DoctorVerdict::Fail);
        assert_eq!(verdict(&[]), DoctorVerdict::Fail);
    }

    #[test]
    fn public_host_comes_from_oidc_origin() {
        let host = |origin: &str| {
            let mut settings = FrontdeskSettings::default();
            settings.gateway.oidc = toml::from_str(&format!(
                "issuer = \"https://p\"\nclient_id = \"f\"\npublic_address = \"{origin}\"\ngrants = []"
            ))
            .unwrap();
            public_host(&settings).unwrap()
        };
        assert_eq!(host("https://chat.example"), "chat.example");
        assert_eq!(host("https://chat.example:8443"), "chat.example");
        assert_eq!(host("https://[::1]:8443"), "::1");
        assert_eq!(public_host(&FrontdeskSettings::default()), None);
    }
}
