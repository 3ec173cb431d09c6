//! Files that are packed into `winmail.dat` or into the text, and emails at each of the limits.

use super::parsed_email::{MAX_SUBJECT_BYTES, ParsedEmail, parse_email};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_conversation::{MAX_RECEIVED_ATTACHMENTS, MessageOmission};
use frontdesk_desk_rpc::incoming_email::RawEmail;

/// "two chairs", with a space in its name.
const UUENCODED: &str = "begin 644 my list.txt\r\n+='=O(&-H86ER<PH`\r\n`\r\nend\r\n";

fn parse_parts(header: &str, parts: &[String]) -> ParsedEmail {
    let parts = String::from_iter(parts.iter().map(|part| format!("--b\r\n{part}\r\n")));
    let source = format!(
        "From: a@x.example\r\n{header}Content-Type: multipart/mixed; boundary=b\r\n\r\n{parts}--b--"
    );
    parse_email(RawEmail::from_bytes(source.into_bytes())).expect("this is no email")
}

fn file_part(media_type: &str, name: &str, content: &[u8]) -> String {
    format!(
        "Content-Type: {media_type}; name=\"{name}\"\r\nContent-Transfer-Encoding: base64\r\n\r\n{}",
        STANDARD.encode(content)
    )
}

fn list_files(email: &ParsedEmail) -> Vec<(&str, &[u8])> {
    email.files.iter().map(|file| (file.name.as_str(), &file.content[..])).collect()
}

fn with_length(value: &[u8]) -> Vec<u8> {
    [&(value.len() as u32).to_le_bytes()[..], value].concat()
}

fn tnef_attribute(level: u8, id: u32, value: &[u8]) -> Vec<u8> {
    let checksum = value.iter().fold(0_u16, |sum, byte| sum.wrapping_add(u16::from(*byte)));
    [&[level][..], &id.to_le_bytes(), &with_length(value), &checksum.to_le_bytes()].concat()
}

/// A list with a number, and then a property of a variable length.
fn tnef_properties(tag: u32, value: &[u8]) -> Vec<u8> {
    let mut list = [2, 0x3705_0003, 1, tag, 1].map(u32::to_le_bytes).concat();
    list.extend(with_length(value));
    list.resize(list.len().next_multiple_of(4), 0);
    list
}

fn tnef_file(short_name: &[u8], content: &[u8], properties: &[u8]) -> Vec<u8> {
    let attributes = [
        (0x6_9002, &[0; 14][..]),
        (0x1_8010, short_name),
        (0x6_800f, content),
        (0x6_9005, properties),
    ];
    attributes.map(|(id, value)| tnef_attribute(2, id, value)).concat()
}

/// In the code page 1251.
fn tnef_message(files: &[Vec<u8>]) -> Vec<u8> {
    let start = b"\x78\x9f\x3e\x22\x01\x00".to_vec();
    let version = tnef_attribute(1, 0x8_9006, &[0, 0, 1, 0]);
    let code_page = tnef_attribute(1, 0x6_9007, &1251_u64.to_le_bytes());
    let text = tnef_attribute(1, 0x2_800c, b"Inner text\0");
    [start, version, code_page, text, files.concat()].concat()
}

#[test]
fn files_in_winmail_dat_have_their_long_names() {
    let long_name = Vec::from_iter("März 2026.pdf\0".encode_utf16().flat_map(u16::to_le_bytes));
    let packed = tnef_message(&[
        tnef_file(b"MRZ202~1.PDF\0", b"%PDF-1", &tnef_properties(0x3707_001f, &long_name)),
        tnef_file(b"\xf1\xf7\xb8\xf2.txt\0", b"", &tnef_properties(0x3701_0102, b"20 EUR")),
    ]);
    let part = file_part("application/octet-stream", "ATT1.dat", &packed);

    let with_text = parse_parts("", &["\r\nOuter text".into(), part.clone()]);
    let without_text = parse_parts("", &[part]);

    assert_eq!(
        list_files(&with_text),
        [("März 2026.pdf", &b"%PDF-1"[..]), ("счёт.txt", b"20 EUR")]
    );
    assert_eq!([with_text.whole_text, without_text.whole_text], ["Outer text", "Inner text"]);
}

#[test]
fn winmail_dat_gives_the_files_of_an_attached_email() {
    let inner = tnef_message(&[tnef_file(b"a.pdf\0", b"%PDF-1", &[0; 4])]);
    let object = tnef_properties(0x3701_000d, &[&[7; 16][..], &inner].concat());
    let packed = tnef_message(&[tnef_file(b"Order\0", b"", &object)]);

    let email = parse_parts("", &[file_part("application/ms-tnef", "winmail.dat", &packed)]);

    assert_eq!(list_files(&email), [("a.pdf", &b"%PDF-1"[..]), ("Order", &inner[..])]);
}

#[test]
fn winmail_dat_that_ends_inside_a_file_is_kept() {
    let packed = tnef_message(&[tnef_file(b"a.pdf\0", b"%PDF-1", &[0; 4])]);
    let content_at = packed.windows(4).position(|bytes| bytes == b"%PDF").unwrap();

    for end in content_at..content_at + 8 {
        let part = file_part("application/ms-tnef", "winmail.dat", &packed[..end]);
        let email = parse_parts("", &[part]);
        assert_eq!(list_files(&email), [("winmail.dat", &packed[..end])]);
    }
}

#[test]
fn uuencoded_files_leave_the_text() {
    let trimmed = UUENCODED.replace('`', "").replace("\r\n", "\n");
    let prose = "begin 100 days of this\nand then the\nend";

    let email = parse_parts("", &[format!("\r\nHi\r\n{UUENCODED}and\n{trimmed}{prose}")]);

    assert_eq!(list_files(&email), [("my list.txt", &b"two chairs\n"[..]); 2]);
    assert_eq!(email.whole_text, format!("Hi\nand\n{prose}"));
}

#[test]
fn empty_file_and_attached_signature_are_files() {
    let signature = file_part("application/pgp-signature", "release.asc", b"sign");
    let signed = format!(
        "Content-Type: multipart/signed; boundary=s\r\n\r\n--s\r\n\r\nHi\r\n--s\r\n{}\r\n--s--",
        signature.replace("release", "signature")
    );

    let email = parse_parts("", &[signed, signature, file_part("text/plain", "empty.txt", b"")]);

    assert_eq!(list_files(&email), [("release.asc", &b"sign"[..]), ("empty.txt", b"")]);
}

#[test]
fn each_limit_keeps_everything_and_one_more_gets_a_notice() {
    type Compose = fn(usize) -> (ParsedEmail, usize);
    let with_files: Compose = |count| {
        let pair = [file_part("image/png", "a.png", b"x"), "\r\nword".to_owned()];
        let email = parse_parts("", &Vec::from_iter(pair.into_iter().cycle().take(2 * count)));
        let kept = email.files.len();
        (email, kept)
    };
    let with_subject: Compose = |bytes| {
        let email = parse_parts(&format!("Subject: {}\r\n", "a".repeat(bytes)), &[]);
        let kept = email.subject.len();
        (email, kept)
    };
    let with_recipients: Compose = |count| {
        let to = (0..count)
            .map(|n| format!("\"Colleague, Number {n}\" <c{n}@{}.example>", "x".repeat(60)));
        let email = parse_parts(&format!("To: {}\r\n", Vec::from_iter(to).join(",\r\n ")), &[]);
        let kept = email.named_recipients.len();
        (email, kept)
    };

    for (compose, limit, notice) in [
        (with_files, MAX_RECEIVED_ATTACHMENTS, MessageOmission::FilesRejected),
        (with_subject, MAX_SUBJECT_BYTES, MessageOmission::TextShortened),
        (with_recipients, 1_000, MessageOmission::TooComplex),
    ] {
        let (email, kept) = compose(limit);
        assert_eq!((kept, Vec::from_iter(email.omissions)), (limit, vec![]));
        let (email, kept) = compose(limit + 1);
        assert_eq!((kept, Vec::from_iter(email.omissions)), (limit, vec![notice]));
    }
}

#[test]
fn header_that_is_too_long_gets_a_notice() {
    let email = parse_parts(&"X-Filler: 0123456789\r\n".repeat(20_000), &[]);

    assert_eq!(Vec::from_iter(email.omissions), [MessageOmission::TooComplex]);
}
