//! Tests whose verdict counts. The providers' fields have the form of those in published emails.

use super::email_headers::EmailHeaders;
use super::sender_check::check_sender;
use super::trusted_server::TrustedServer;
use frontdesk_conversation::SenderCheck::{self, Failed, Unverified, Verified};

const RECEIVED: &str = "Received: from mail.customer.example";
const FROM: &str = "From: ada@customer.example";

/// The IMAP host of each provider, and the fields that it writes on a genuine email.
const PROVIDERS: &[(&str, &[&str])] = &[
    (
        "imap.gmail.com",
        &[
            "mx.google.com;\r\n dkim=pass header.i=@customer.example header.s=s1 header.b=ZpU9YhGR; \
           spf=pass (google.com: domain of ada@customer.example designates 192.0.2.1 as permitted \
           sender) smtp.mailfrom=ada@customer.example; dmarc=pass (p=NONE sp=NONE dis=NONE) \
           header.from=customer.example",
        ],
    ),
    (
        "outlook.office365.com",
        &["spf=pass (sender IP is 192.0.2.1)\r\n smtp.mailfrom=customer.example; dkim=none \
           (message not signed) header.d=none;dmarc=bestguesspass action=none \
           header.from=customer.example;compauth=pass reason=109"],
    ),
    (
        "outlook.office365.com",
        &["mx.microsoft.com 1; dmarc=pass action=none header.from=customer.example;compauth=pass"],
    ),
    (
        "imap.fastmail.com",
        &[
            "mx4.messagingengine.com; x-csa=none; x-me-sender=none; x-ptr=pass smtp.helo=a.example",
            "mx4.messagingengine.com; bimi=none (No BIMI records found)",
            "mx4.messagingengine.com; arc=none (no signatures found)",
            "mx4.messagingengine.com; dmarc=pass policy.published-domain-policy=none \
             (p=none,d=none,d.eval=none) header.from=customer.example; iprev=pass",
        ],
    ),
    (
        "imap.mail.me.com",
        &[
            "bimi.icloud.com; bimi=skipped reason=\"insufficient dmarc\"",
            "dmarc.icloud.com; dmarc=pass header.from=customer.example",
            "dkim-verifier.icloud.com; dkim=none",
        ],
    ),
    (
        "imap.mail.yahoo.com",
        &["atlas321.free.mail.ne1.yahoo.com; dmarc=pass(p=REJECT) header.from=customer.example;"],
    ),
    ("imap.gmx.net", &["gmx.net; dkim=pass header.i=@customer.example"]),
    ("imap.qq.com", &["mx.qq.com; dmarc=pass(p=NONE sp=NONE pct=100)"]),
    ("imap.zoho.com", &["mx.zohomail.com; dmarc=pass header.from=<ada@customer.example>"]),
];

/// A line is the value of an `Authentication-Results` field, unless it is `RECEIVED` or `FROM`.
fn to_headers(lines: &[&str]) -> EmailHeaders {
    let mut fields = Vec::new();
    for &line in lines {
        let other = line.split_once(": ").filter(|_| line == RECEIVED || line == FROM);
        fields.push(other.unwrap_or(("Authentication-Results", line)));
    }
    fields.into_iter().collect()
}

fn check_lines(lines: &[&str], server: Option<&TrustedServer>) -> SenderCheck {
    check_sender(&to_headers(lines), "customer.example", server)
}

#[test]
fn topmost_verdict_decides() {
    for (fields, expected) in [
        (&[][..], Unverified),
        (&["mx; spf=pass; DMARC=Pass (p=NONE) header.from=customer.example"], Verified),
        (&["mx; dmarc=pass header.from=evil.example"], Unverified),
        (&["mx; spf=fail; dkim=pass; dmarc=pass"], Verified),
        (&["mx; spf=softfail"], Unverified),
        (&["mx; spf=fail smtp.mailfrom=x"], Failed),
        (&["mx; dkim=pass header.d=evil.example;\r\n dmarc=fail"], Failed),
        (&["mx; spf=pass smtp.mailfrom=customer.example; dmarc=fail"], Failed),
        (&["mx; dmarc=fail", "mx; dmarc=pass"], Failed),
        (&["mx; dmarc=none", "mx; dmarc=pass"], Unverified),
        (&["mx; dmarc=none", "mx; dkim=pass header.d=customer.example"], Unverified),
        (&["mx; none", "mx; dmarc=pass"], Unverified),
        (&["mx; dkim=none", "mx; spf=fail", "mx; dkim=pass"], Failed),
        (&["mx; dmarc=pass", "forwarder; dmarc=fail"], Verified),
    ] {
        assert_eq!(check_lines(fields, Some(&TrustedServer::ANY)), expected, "{fields:?}");
    }
}

#[test]
fn untrusted_field_can_only_speak_against_the_sender() {
    assert_eq!(check_lines(&["mx; dmarc=pass"], None), Unverified);
    assert_eq!(check_lines(&["mx; dmarc=fail"], None), Failed);
}

#[test]
fn second_from_field_fails() {
    assert_eq!(check_lines(&["mx; dmarc=pass", FROM, FROM], Some(&TrustedServer::ANY)), Failed);
}

#[test]
fn mailbox_believes_only_its_own_provider() {
    for &(writer, fields) in PROVIDERS {
        for &(host, _) in PROVIDERS {
            let check = check_lines(fields, TrustedServer::of_imap_host(host).as_ref());

            assert_eq!(check == Verified, host == writer, "{host} reads {fields:?}");
        }
        assert_eq!(check_lines(fields, Some(&TrustedServer::AS_ON_ARRIVAL)), Verified);
    }
    assert_eq!(TrustedServer::of_imap_host("imap.gmail.com.evil.example"), None);
}

#[test]
fn forged_field_below_the_providers_own_counts_for_nothing() {
    for &(host, forged) in PROVIDERS {
        let unchecked = Vec::from_iter(forged.iter().map(|field| field.replace("=pass", "=none")));
        let mut lines = Vec::from_iter(unchecked.iter().map(String::as_str));
        lines.extend_from_slice(forged);

        let check = check_lines(&lines, TrustedServer::of_imap_host(host).as_ref());

        assert_eq!(check, Unverified, "{host}");
    }
}

#[test]
fn search_below_leading_fields_ends_with_the_providers_own() {
    let fastmail = TrustedServer::of_imap_host("imap.fastmail.com");
    let leading = "mx4.messagingengine.com; x-me-sender=pass";
    let forged = "mx4.messagingengine.com; dmarc=pass";

    for between in [RECEIVED, "other.example; arc=none"] {
        assert_eq!(check_lines(&[leading, between, forged], fastmail.as_ref()), Unverified);
    }
}

#[test]
fn test_email_teaches_only_a_server_that_checks_every_email() {
    for (lines, is_learned) in [
        (&[RECEIVED, "mx.host.example; dmarc=none", FROM][..], true),
        (&["mx.host.example; spf=pass", RECEIVED, FROM], true),
        (&["mx.host.example; arc=none", "mx.host.example; dkim=none", FROM], true),
        (&[RECEIVED, FROM], false),
        (&["mx.host.example; auth=pass", FROM], false),
        (&["mx.host.example; dkim=pass header.d=shop.example", FROM], false),
        (&[FROM, "mx.host.example; dmarc=pass"], false),
        (&["mx.host.example; arc=none", RECEIVED, "mx.host.example; spf=pass", FROM], false),
    ] {
        let server = TrustedServer::learn_from_test_email(&to_headers(lines));

        let check = |field: &str| check_lines(&[field], server.as_ref());
        assert_eq!(check("mx.host.example; dmarc=pass") == Verified, is_learned, "{lines:?}");
        assert_eq!(check("mx2.host.example; dmarc=pass"), Unverified);
        assert_eq!(check("dmarc=pass"), Unverified);
    }
}
