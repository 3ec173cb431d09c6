//! Creates a certificate authority for one machine, for `frontdesk cluster up` and for tests.
//! Larger installations must bring their own authority.

use super::certificate_validity::CertificateValidity;
use super::{INTERNAL_NAME, TlsError, TlsFiles};
use frontdesk_core::time::{Millis, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// Names and addresses in the certificate besides the internal name.
const LOCAL_HOST_NAMES: [&str; 2] = ["localhost", "127.0.0.1"];
const VALIDITY: Duration = Duration::from_secs(30 * 24 * 3_600);
/// Certificates start a day in the past, because TLS goes by each machine's own clock.
const CLOCK_MARGIN: Duration = Duration::from_secs(24 * 3_600);
/// Certificates that expire within this time are replaced.
const RENEWAL_MARGIN: Millis = Millis::from_secs(10 * 24 * 3_600);

/// Returns the certificates that [`create_local_ca_and_certificate`] created in this folder
/// earlier. Creates new ones if they are missing or expire within ten days. Keeping them lets
/// restarted processes connect to those still running.
pub fn load_or_renew_local_certificates(
    folder: &Path,
    now: Timestamp,
) -> Result<TlsFiles, TlsError> {
    let files = tls_file_paths_in(folder);
    let is_valid_long_enough = |certificate: &CertificateValidity| {
        certificate.valid_from <= now && now + RENEWAL_MARGIN <= certificate.valid_until
    };
    let key_exists = files.key.try_exists().unwrap_or(false);
    match files.read_certificate_validities() {
        Ok(certificates) if key_exists && certificates.iter().all(is_valid_long_enough) => {
            Ok(files)
        }
        _ => create_local_ca_and_certificate(folder),
    }
}

fn tls_file_paths_in(folder: &Path) -> TlsFiles {
    let path = |name: &str| folder.join(name);
    TlsFiles { cert: path("cert.pem"), key: path("key.pem"), ca: Some(path("ca.pem")) }
}

/// Creates a certificate authority and one certificate signed by it. Both are valid for 30 days,
/// and only the owner can read the files. The authority's key is not stored.
pub fn create_local_ca_and_certificate(folder: &Path) -> Result<TlsFiles, TlsError> {
    let creation_error = |e: rcgen::Error| TlsError::AuthorityCreation(e.to_string());
    fs::create_dir_all(folder)
        .map_err(|source| TlsError::FileAccess { path: folder.to_owned(), source })?;
    let ca_key = KeyPair::generate().map_err(creation_error)?;
    let mut ca =
        build_certificate_params(&[], "Frontdesk local authority").map_err(creation_error)?;
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let ca_cert = ca.self_signed(&ca_key).map_err(creation_error)?;
    let issuer = Issuer::new(ca, ca_key);

    let leaf_key = KeyPair::generate().map_err(creation_error)?;
    let names = [&[INTERNAL_NAME], &LOCAL_HOST_NAMES[..]].concat();
    let mut leaf_params = build_certificate_params(&names, "Frontdesk").map_err(creation_error)?;
    leaf_params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    let cert = leaf_params.signed_by(&leaf_key, &issuer).map_err(creation_error)?;

    let ca = ca_cert.pem();
    let cert = cert.pem();
    let key = leaf_key.serialize_pem();
    for (name, pem) in [("ca.pem", ca), ("cert.pem", cert), ("key.pem", key)] {
        crate::write_file_durably(&folder.join(name), pem.as_bytes())
            .map_err(|error| TlsError::AuthorityCreation(error.to_string()))?;
    }
    Ok(tls_file_paths_in(folder))
}

fn build_certificate_params(
    names: &[&str],
    subject: &str,
) -> Result<CertificateParams, rcgen::Error> {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, subject);
    let now = SystemTime::now();
    params.not_before = (now - CLOCK_MARGIN).into();
    params.not_after = (now + VALIDITY).into();
    Ok(params)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_runtime::clock::{Clock as _, SystemClock};

    #[test]
    fn certificates_are_replaced_when_expiring_or_missing() {
        let folder = tempfile::tempdir().unwrap();
        let now = SystemClock.now();
        let read = |files: &TlsFiles| fs::read_to_string(&files.cert).unwrap();
        let first = read(&load_or_renew_local_certificates(folder.path(), now).unwrap());
        assert_eq!(read(&load_or_renew_local_certificates(folder.path(), now).unwrap()), first);

        let shortly_before_expiry = now + Millis::from_secs(21 * 24 * 3_600);
        let second =
            read(&load_or_renew_local_certificates(folder.path(), shortly_before_expiry).unwrap());
        assert_ne!(second, first);

        fs::remove_file(folder.path().join("key.pem")).unwrap();
        assert_ne!(read(&load_or_renew_local_certificates(folder.path(), now).unwrap()), second);
    }
}
