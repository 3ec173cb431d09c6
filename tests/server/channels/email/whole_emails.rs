//! Tests that an email keeps all its files, its subject and its recipients.

use super::over_http::EmailPoster;
use super::sample_emails::start_shop;
use super::{ADA, Supervisor, compose_email};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_proto::v1::Message;
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::server::ServerOptions;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

/// An email with files of random bytes, as a mail program writes it.
pub(crate) struct EmailWithFiles {
    pub(crate) source: String,
    files: Vec<Vec<u8>>,
}

impl EmailWithFiles {
    /// The text is also the Message-ID, so it must be one word.
    pub(crate) fn compose(text: &str, headers: &str, sizes: &[usize]) -> Self {
        let headers = format!("{headers}Content-Type: multipart/mixed; boundary=b\n");
        let mut source =
            compose_email(ADA, &format!("{text}@x"), &headers, &format!("--b\n\n{text}"));
        let mut files = Vec::new();
        for (number, size) in sizes.iter().enumerate() {
            // A debug build makes random bytes slowly, so a prime number of them repeats.
            let mut pattern = vec![0_u8; 4_099];
            StdRng::seed_from_u64(number as u64).fill(&mut pattern[..]);
            let mut content = pattern.repeat(size.div_ceil(pattern.len()));
            content.truncate(*size);

            source.push_str(&format!(
                "--b\r\nContent-Type: image/jpeg; name=\"{number}.jpg\"\r\n\
                 Content-Transfer-Encoding: base64\r\n\r\n"
            ));
            for line in content.chunks(57) {
                STANDARD.encode_string(line, &mut source);
                source.push_str("\r\n");
            }
            files.push(content);
        }
        source.push_str("--b--\r\n");
        Self { source, files }
    }

    pub(crate) async fn assert_arrived_whole(&self, caller: &TestCaller, message: &Message) {
        let origin = message.origin.as_ref().expect("it came by email");
        assert_eq!(Vec::from_iter(origin.omissions()), []);
        assert!(origin.email.as_ref().is_some_and(|facts| !facts.original_id.is_empty()));
        assert_eq!(message.attachments.len(), self.files.len());
        for (stored, sent) in message.attachments.iter().zip(&self.files) {
            let download = caller.download_file(&stored.id).await.expect_ok();
            assert!(download.body == *sent, "{} has changed", stored.name);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn many_files_a_long_subject_and_many_recipients_reach_both_teams() {
    let server = start_shop(ServerOptions::default(), "").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let subject = format!("{}Ende", "Größe 订单 ".repeat(210));
    let copies = Vec::from_iter((0..150).map(|number| format!("c{number}@customer.test")));
    let headers = format!(
        "Subject: {subject}\nCc: {}, support@example.com, billing@example.com\n",
        copies.join(",\n ")
    );
    let email = EmailWithFiles::compose("Receipts", &headers, &Vec::from_iter(0..25));

    EmailPoster::new(&server).expect_outcome("started", &email.source).await;

    for state in supervisor.wait_for_list(2).await {
        let message = supervisor.read_messages(&state.conversation_id).await.remove(0);
        email.assert_arrived_whole(&supervisor.caller, &message).await;
        let facts = message.origin.and_then(|origin| origin.email).expect("it came by email");
        assert_eq!(facts.subject, subject);
        assert!(copies.iter().all(|address| facts.cc.contains(address)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn email_waits_for_the_budget_of_uploads_and_is_restored_with_its_files() {
    let options = ServerOptions::default()
        .with_setting("gateway.attachment_max_bytes", 1_000)
        .with_setting("gateway.limits.person_upload_bytes_per_hour", 100_000);
    let server = options.start_server().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let [first, second] =
        ["First", "Second"].map(|text| EmailWithFiles::compose(text, "", &[150_000; 2]));

    poster.expect_outcome("started", &first.source).await;
    poster.expect_outcome("429", &second.source).await;
    poster.expect_outcome("started", &compose_email(ADA, "small@x", "", "Any news?")).await;
    super::filtered::restore_newest_email(&supervisor.caller).await;

    for (text, email) in [("First", first), ("Second", second)] {
        let id = supervisor.wait_for_conversation(text).await.conversation_id;
        let message = supervisor.read_messages(&id).await.remove(0);
        email.assert_arrived_whole(&supervisor.caller, &message).await;
    }
}
