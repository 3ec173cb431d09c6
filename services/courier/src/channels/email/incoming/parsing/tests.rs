//! Ordinary and hostile mails through the parser.

use super::automatic_email::EmailAuthor;
use super::parsed_email::{ParsedEmail, parse_email};
use frontdesk_conversation::MessageOmission;
use frontdesk_desk_core::channels::email::incoming::MAX_INCOMING_EMAIL_BYTES;
use frontdesk_desk_rpc::incoming_email::RawEmail;
use frontdesk_desk_rpc::link_secret::LINK_SECRET_PREFIX;

const FROM: &str = "From: =?utf-8?q?Ada_L=C3=B6w?= <Ada@Customer.example>\r\n";

fn parse_with_sender(rest: impl AsRef<[u8]>) -> ParsedEmail {
    parse_email(RawEmail::from_bytes([FROM.as_bytes(), rest.as_ref()].concat())).unwrap()
}

fn multipart(kind: &str, parts: &[&str]) -> String {
    let parts: String = parts.iter().map(|part| format!("--{kind}\r\n{part}\r\n")).collect();
    format!("Content-Type: multipart/{kind}; boundary={kind}\r\n\r\npreamble\r\n{parts}--{kind}--")
}

#[test]
fn text_files_and_header_are_read() {
    let plain = "Content-Type: text/plain; charset=ISO-8859-1\r\n\
        Content-Transfer-Encoding: quoted-printable\r\n\r\nGr=F6=\r\n=DFe\r\n\r\n> old";
    let texts = multipart("alternative", &[plain, "Content-Type: text/html\r\n\r\n<p>old</p>"]);
    let file = "Content-Type: image/png; name=\"../a.pdf\"\r\n\
        Content-Transfer-Encoding: BASE64\r\n\r\nJVBERi0x";
    let email = parse_with_sender(format!(
        "To: a@shop.example\r\nCc: B <b@shop.example>\r\nDelivered-To: c+1@shop.example\r\n\
         Message-ID: <3@x>\r\nReferences: <1@x> <2@x>\r\nContent-Language: de-DE\r\n{}",
        multipart("mixed", &[&texts, file])
    ));
    assert_eq!(email.from.unwrap().as_str(), "ada@customer.example");
    assert_eq!([&email.sender_name, &email.language, &email.message_id], ["Ada Löw", "de", "3@x"]);

    let recipients: Vec<_> = email.recipients.iter().map(|to| to.as_str()).collect();
    assert_eq!(recipients, ["a@shop.example", "b@shop.example", "c+1@shop.example"]);
    assert_eq!(email.references, ["2@x", "1@x"]);
    assert_eq!([&email.whole_text, &email.reply_text], ["Größe\n\n> old", "Größe"]);
    let [file] = &email.files[..] else { panic!("expected one file") };
    assert_eq!((file.name.as_str(), file.media_type), ("a.pdf", "application/pdf"));
    assert_eq!(&file.content[..], b"%PDF-1");
    assert!(email.omissions.is_empty());
}

#[test]
fn unknown_encodings_and_nul_bytes_leave_readable_text() {
    for header in [
        "Content-Type: text/plain; charset=x-martian",
        "Content-Transfer-Encoding: x-uuencode",
        "Content-Transfer-Encoding: base64",
        "Content-Type: multipart/mixed; boundary=missing",
    ] {
        let email = parse_with_sender([header.as_bytes(), b"\r\n\r\nHe\0llo caf\xe9!"].concat());
        assert_eq!(email.whole_text, "Hello café!", "{header}");
    }
}

#[test]
fn undeclared_gbk_and_international_sender_are_read() {
    let email = parse_with_sender(b"Subject: \xb6\xa9\xb5\xa5\n\n\xc4\xe3\xba\xc3\xa3\xac\xce\xd2\xb5\xc4\xb6\xa9\xb5\xa5\xbb\xb9\xc3\xbb\
        \xd3\xd0\xb5\xbd\xa3\xac\xc7\xeb\xb0\xef\xce\xd2\xb2\xe9\xd2\xbb\xcf\xc2\xa1\xa3");
    assert_eq!(
        [&email.subject, &email.whole_text],
        ["订单", "你好，我的订单还没有到，请帮我查一下。"]
    );

    let raw = RawEmail::from_bytes("From: Jörg <jörg@bücher.example>\n\nHi".into());
    assert_eq!(parse_email(raw).unwrap().from.unwrap().as_str(), "jörg@xn--bcher-kva.example");
}

#[test]
fn rare_and_mislabelled_character_sets_are_read() {
    let cases: [(&str, &[u8], &str); 5] = [
        ("us-ascii", b"\x1b$BCmJ8\x1b(B 7", "注文 7"),
        ("cp932", b"\x92\x8d\x95\xb6 7", "注文 7"),
        ("cp949", b"\xc1\xd6\xb9\xae 7", "주문 7"),
        ("unicode-1-1-utf-7", b"Gr+APYA3w-e 7", "Größe 7"),
        ("ISO-8859-1", b"Gr\xc3\xb6\xc3\x9fe 7", "Größe 7"),
    ];

    for (label, body, text) in cases {
        let header = format!("Content-Type: text/plain; charset={label}\r\n\r\n");
        let email = parse_with_sender([header.as_bytes(), body].concat());
        assert_eq!(email.whole_text, text, "{label}");
    }
}

#[test]
fn uuencoded_file_is_decoded() {
    let email = parse_with_sender(
        "Content-Disposition: attachment\nContent-Transfer-Encoding: x-uuencode\n\n\
         begin 644 list.txt\n+='=O(&-H86ER<PH`\n`\nend\n",
    );
    assert_eq!(&email.files[0].content[..], b"two chairs\n");
}

#[test]
fn html_includes_the_plain_text_beside_it() {
    let texts =
        multipart("alternative", &["\r\nSale", "Content-Type: text/html\r\n\r\n<b>Sale</b>"]);
    let email = parse_with_sender(multipart("mixed", &[&texts, "\r\nIs <this> true?"]));

    let (html, _) = email.html.unwrap().link_pictures(&[], &[]);
    assert_eq!(html, "<b>Sale</b><p>Is &lt;this&gt; true?<br></p>");
}

#[test]
fn many_parts_and_deep_nesting_are_cut_short() {
    let many = parse_with_sender(multipart("mixed", &vec!["\r\nword"; 10_000]));
    assert_eq!(many.whole_text.lines().count(), 1_999);
    let level = |n| format!("Content-Type: multipart/mixed; boundary=b{n}\r\n\r\n--b{n}\r\n");
    let deep = parse_with_sender((0..2_000).map(level).collect::<String>());
    for email in [many, deep] {
        assert_eq!(Vec::from_iter(email.omissions), [MessageOmission::TooComplex]);
    }
    let attached = parse_with_sender("Content-Type: message/rfc822\r\n\r\n".repeat(50_000));
    assert_eq!(attached.files[0].name, "mail.eml");
}

#[test]
fn oversized_email_keeps_its_text_and_no_partial_file() {
    let file =
        format!("Content-Type: application/zip\r\n\r\n{}", "A".repeat(MAX_INCOMING_EMAIL_BYTES));
    let email = parse_with_sender(multipart("mixed", &["\r\nSee the file", &file]));
    assert_eq!((email.whole_text.as_str(), email.files.len()), ("See the file", 0));
    assert_eq!(Vec::from_iter(email.omissions), [MessageOmission::TooLarge]);
}

#[test]
fn content_identifies_an_email_without_message_id() {
    let hash = |rest: &str| parse_with_sender(rest).content_hash;
    assert_eq!(hash("Received: by a\r\n\r\nHello\r\n"), hash("Received: by b\n\nHello\n"));
    assert_ne!(hash("\r\nHello"), hash("\r\nHallo"));
    assert_ne!(hash("Date: 1\r\n\r\nHello"), hash("Date: 2\r\n\r\nHello"));
}

#[test]
fn bounce_names_the_returned_email_and_the_reason() {
    let status = "Content-Type: message/delivery-status\r\n\r\nAction: failed\r\nStatus: 5.1.1";
    let returned = "Content-Type: text/rfc822-headers\r\n\r\nMessage-Id:\r\n <ours@shop.example>";
    let report = multipart("report", &["\r\nSorry", status, returned]);
    let email = parse_with_sender(report.replacen(';', "; report-type=delivery-status;", 1));
    assert_eq!(email.author, EmailAuthor::MailServer);
    assert_eq!(email.delivery_failure.as_deref(), Some("5.1.1"));
    assert_eq!(email.references, ["ours@shop.example"]);
}

#[test]
fn email_from_two_addresses_belongs_to_the_first() {
    let raw = RawEmail::from_bytes(b"From: a@x.example, b@y.example\r\n\r\nHi".to_vec());
    let email = parse_email(raw).unwrap();
    assert_eq!((email.from.unwrap().as_str(), email.has_ambiguous_sender), ("a@x.example", true));
    assert!(parse_email(RawEmail::from_bytes(Vec::new())).is_none());
}

#[test]
fn text_files_and_original_lack_the_secrets_of_our_email() {
    let email = |digit: &str| {
        let secret = format!("{LINK_SECRET_PREFIX}{0}=\r\n{0}", digit.repeat(24));
        let reply_address = format!("a+{}{}@shop.example", "0".repeat(32), digit.repeat(16));
        let text = format!("Content-Transfer-Encoding: quoted-printable\r\n\r\n=F6 #{secret}");
        let file =
            format!("Content-Type: message/rfc822\r\n\r\nReply-To: {reply_address}\r\n{text}");
        format!("To: {reply_address}\r\n{}", multipart("mixed", &[&text, &file]))
    };

    let parsed = parse_with_sender(email("e"));

    assert_eq!(parsed.original, format!("{FROM}{}", email("x")));
    assert_eq!(parsed.whole_text, format!("ö #{LINK_SECRET_PREFIX}{}", "x".repeat(48)));
    assert!(!String::from_utf8_lossy(&parsed.files[0].content).contains("eee"));
    assert_eq!(parsed.secrets.link_hashes.len(), 1);
}

#[test]
fn from_with_an_unclosed_comment_or_quote_is_ambiguous() {
    for (from, expected) in [
        ("<ada@x.example> (<eve@evil.example>", true),
        (r"ada@x.example (a (b) \)", true),
        (r#"<ada@x.example> "eve@evil.example"#, true),
        (r#""Ada :(" <ada@x.example> (a (b) 5")"#, false),
    ] {
        let source = format!("From: {from}\r\n\r\nHi");

        let email = parse_email(RawEmail::from_bytes(source.into_bytes())).unwrap();

        assert_eq!(email.has_ambiguous_sender, expected, "{from}");
    }
}
