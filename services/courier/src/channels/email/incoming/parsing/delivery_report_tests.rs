//! Builds bounces from the forms that mail servers give them, and tests that each names our email.

use super::automatic_email::EmailAuthor;
use super::parsed_email::{ParsedEmail, parse_email};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_desk_rpc::incoming_email::RawEmail;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use std::collections::BTreeMap;
use strum::{EnumIter, IntoEnumIterator as _};

const OUR_ID: &str = "fd.answers.7.0199a1b2c3d47000800000000000000a.0123456789abcdef@shop.example";
const THREAD_ID: &str =
    "fd.answers.0.0199a1b2c3d47000800000000000000a.fedcba9876543210@shop.example";
const STATUS: &str = "Reporting-MTA: dns; mx.example\n\nFinal-Recipient: rfc822; ada@x.example\n\
    Action: failed\nStatus: 5.1.1\n";
/// A `~` is a place where a server may fold the line.
const ADDED_FIELDS: [&str; 10] = [
    "DKIM-Signature: v=1; d=shop.example;~h=from:to:~message-id:date:~references;~b=Ym9keQ==",
    "ARC-Message-Signature: i=1;~h=From:Date:~Message-ID:Content-Type;~b=Ym9keQ==",
    "X-Google-DKIM-Signature: v=1;~h=x-gm-message-state:~message-id~:subject",
    "X-MS-Exchange-CrossTenant-Network-Message-Id:~5f0c-11aa",
    "X-MS-Exchange-Parent-Message-Id:~<parent@outlook.example>",
    "X-Gm-Message-State:~AOJu0Yx",
    "Resent-Message-ID:~<resent@relay.example>",
    "Received: from a.example~by b.example~for <ada@x.example>;~4 Jan 2100 10:00:00 +0000",
    "Subject: Re: Which~Message-ID: <asked@x.example> is delayed?",
    "From: Shop~<help@shop.example>",
];

#[derive(Debug, Clone, Copy, EnumIter)]
enum BounceForm {
    WholeEmail,
    OnlyHeader,
    Global,
    GlobalHeader,
    /// Without `multipart/report`, from a sender with any name.
    Mixed,
    Qmail,
    Exim,
    Quoted,
    Indented,
    Html,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumIter)]
enum FateOfId {
    Kept,
    Encoded,
    MovedToOtherField,
    Replaced,
}

fn write_returned_header(fate: FateOfId, random: &mut StdRng) -> String {
    let name = ["Message-ID", "Message-Id", "message-id"].choose(random).unwrap();
    let replacement = format!("{name}:~<DB9PR01MB1@outlook.example>");
    let (start, end) = OUR_ID.split_at(40);
    let mut fields = match fate {
        FateOfId::Kept => vec![format!("{name}:~<{OUR_ID}>")],
        FateOfId::Encoded => vec![format!("{name}: =?utf-8?q?=3C{start}?=~=?utf-8?q?{end}=3E?=")],
        FateOfId::MovedToOtherField => {
            vec![replacement, format!("X-Microsoft-Original-Message-ID:~<{OUR_ID}>")]
        }
        FateOfId::Replaced => vec![replacement],
    };
    fields.push(format!("References:~<{THREAD_ID}>~<question@x.example>"));
    fields.extend(ADDED_FIELDS.iter().filter(|_| random.random_bool(0.7)).map(ToString::to_string));
    fields.shuffle(random);

    let mut header = String::new();
    for letter in fields.join("\n").chars() {
        match letter {
            '~' => header.push_str([" ", "\n ", "\n\t"].choose(random).unwrap()),
            _ => header.push(letter),
        }
    }
    header + "\n"
}

fn write_part(media_type: &str, content: &str, random: &mut StdRng) -> String {
    let (encoding, body) = match random.random_range(0..3) {
        0 => ("7bit", content.to_owned()),
        1 => ("base64", BASE64.encode(content)),
        _ => ("quoted-printable", content.replace('=', "=3D").replace('@', "=\n@")),
    };
    format!("Content-Type: {media_type}\nContent-Transfer-Encoding: {encoding}\n\n{body}\n")
}

fn write_bounce(form: BounceForm, header: &str, random: &mut StdRng) -> String {
    let whole = format!("{header}\nYour ticket has\nMessage-ID: <quoted@x.example>\n");
    let with_margin =
        |margin: &str| String::from_iter(whole.lines().map(|l| format!("{margin}{l}\n")));
    let mut attach = |outer: &str, status_type: &str, returned_type: &str, returned: &str| {
        let status = write_part(status_type, STATUS, random);
        let returned = write_part(returned_type, returned, random);
        format!(
            "Content-Type: {outer}; boundary=b\n\n--b\n\nSorry\n--b\n{status}--b\n{returned}--b--\n"
        )
    };
    let report = "multipart/report; report-type=delivery-status";
    let status = "message/delivery-status";
    let global_status = "message/global-delivery-status";
    let reason = "<ada@x.example>:\nRemote host said: 550 5.1.1 no such user\n";

    let body = match form {
        BounceForm::WholeEmail => attach(report, status, "message/rfc822", &whole),
        BounceForm::OnlyHeader => attach(report, status, "text/rfc822-headers", header),
        BounceForm::Global => attach(report, global_status, "message/global", &whole),
        BounceForm::GlobalHeader => attach(report, global_status, "message/global-headers", header),
        BounceForm::Mixed => attach("multipart/mixed", status, "message/rfc822", &whole),
        BounceForm::Qmail => format!("\n{reason}\n--- Below this line is a copy.\n\n{whole}"),
        BounceForm::Exim => {
            let text = format!("{reason}\n------ This is a copy of the message ------\n{whole}");
            format!(
                "X-Failed-Recipients: ada@x.example\n{}",
                write_part("text/plain", &text, random)
            )
        }
        BounceForm::Quoted => format!("\n{reason}\n{}", with_margin("> ")),
        BounceForm::Indented => format!("\n{reason}\n{}", with_margin("    ")),
        BounceForm::Html => {
            let page = maud::html! { p { (reason) } p { "Original headers:" } pre { (header) } };
            write_part("text/html", &page.into_string(), random)
        }
    };

    let sender = ["MAILER-DAEMON@mx.example", "postmaster@mx.example", "noreply@mx.example"];
    let sender = sender.choose(random).unwrap();
    let bounce = format!("Return-Path: <>\nFrom: {sender}\nSubject: Не доставлено\n{body}");
    bounce.replace('\n', ["\n", "\r\n"].choose(random).unwrap())
}

fn parse(source: &str) -> ParsedEmail {
    parse_email(RawEmail::from_bytes(source.as_bytes().to_vec())).unwrap()
}

#[test]
fn every_form_of_bounce_names_our_email() {
    let mut random = StdRng::seed_from_u64(1);
    let mut misread = BTreeMap::new();
    for form in BounceForm::iter() {
        for fate in FateOfId::iter().cycle().take(60) {
            let header = write_returned_header(fate, &mut random);
            let bounce = write_bounce(form, &header, &mut random);

            let email = parse(&bounce);

            let expected = if fate == FateOfId::Replaced { THREAD_ID } else { OUR_ID };
            let found = email.references.iter().find(|id| id.starts_with("fd."));
            let has_reason = email.delivery_failure.is_some_and(|words| words.contains("5.1.1"));
            if found.map(String::as_str) != Some(expected) || !has_reason {
                misread.insert(format!("{form:?} {fate:?}"), bounce);
            }
        }
    }
    assert!(misread.is_empty(), "{misread:#?}");
}

#[test]
fn person_at_a_role_address_may_ask_about_a_delivery() {
    for name in ["postmaster", "Postmaster", "hostmaster", "abuse", "admin", "noreply"] {
        for subject in [
            "Delivery date?",
            "Returned goods",
            "Delivery failure",
            "Undeliverable parcel",
            "Paket unzustellbar",
        ] {
            for path in [String::new(), format!("Return-Path: <{name}@x.example>\n")] {
                let source = format!(
                    "{path}From: {name}@x.example\nSubject: {subject}\n\nWhen do 500 cups come?\n\n\
                     From: Shop\nSent: Monday\nSubject: Order\n\nSoon"
                );

                assert_eq!(parse(&source).author, EmailAuthor::Person, "{source}");
            }
        }
    }
}

#[test]
fn postmaster_who_returns_a_header_is_a_mail_server() {
    let source = format!(
        "Return-Path: <postmaster@x.example>\nFrom: postmaster@x.example\n\
         Subject: Undeliverable Mail\n\nUnknown user\n\nMessage-ID: <{OUR_ID}>\n"
    );

    let email = parse(&source);

    assert_eq!(email.author, EmailAuthor::MailServer);
    assert_eq!(email.references, [OUR_ID]);
}

#[test]
fn automatic_reply_that_quotes_our_header_is_no_bounce() {
    let source =
        format!("Return-Path: <>\nFrom: ada@x.example\n\nAway\n\nMessage-ID: <{OUR_ID}>\n");

    assert_eq!(parse(&source).author, EmailAuthor::AutomaticReply);
}
