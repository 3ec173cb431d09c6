//! Tests invitations, new passwords and test mails, and TLS and the login at the SMTP server.

use crate::server::access::staff_accounts::call;
use crate::server::channels::email::outgoing::ReadEmail;
use crate::server::sites::operation::tls::create_certificate_for_name;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::{Value, json};

async fn call_as_supervisor(server: &TestServer, method: &str, body: Value) -> (u16, Value) {
    let token = server.sign_in(&server.supervisor_account()).await.token;
    call(server, &token, method, body).await
}

async fn request_reset(server: &TestServer, email: &str) -> (u16, Value) {
    call(server, "", "RequestPasswordReset", json!({ "email": email, "language": "fr" })).await
}

async fn describe_link(server: &TestServer, raw_email: &str) -> (u16, Value) {
    let token = ReadEmail::parse(raw_email).word_after("/#link=").to_owned();
    call(server, "", "ReadPasswordLink", json!({ "token": token })).await
}

#[tokio::test(flavor = "multi_thread")]
async fn password_links_are_emailed_without_revealing_accounts() {
    let mut mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = options.start_server().await;
    let agent = server.agent_account(0).email;
    let supervisor = server.supervisor_account().email;
    let request = json!({ "account": agent, "purpose": "PASSWORD_LINK_PURPOSE_INVITATION" });
    let (_, link) = call_as_supervisor(&server, "CreatePasswordLink", request).await;
    let invite = json!({ "token": link["token"] });
    assert_eq!(call_as_supervisor(&server, "EmailPasswordLink", invite.clone()).await.0, 200);
    let invitation = &mail_server.wait_for_emails("agent", 1).await[0];
    assert_eq!(describe_link(&server, invitation).await.1["link"]["email"], *agent);

    mail_server.stop_smtp().await;
    assert_eq!(call_as_supervisor(&server, "EmailPasswordLink", invite).await.0, 409);
    let rejection = request_reset(&server, &agent).await;
    assert_eq!(
        (rejection.0, &rejection),
        (409, &request_reset(&server, "nobody@demo.example").await)
    );

    mail_server.start_smtp().await;
    let agent = agent.as_str();
    let supervisor = supervisor.as_str();
    for email in ["nobody@demo.example", agent, agent, agent, agent, supervisor] {
        assert_eq!(request_reset(&server, email).await, (200, json!({})));
    }
    // Requests are handled in their order, so the others are finished now.
    let reset = ReadEmail::parse(&mail_server.wait_for_emails("supervisor", 1).await[0]);
    assert!(reset.subject.starts_with("Choisissez un nouveau mot de passe"), "{}", reset.subject);
    let mut statuses = Vec::new();
    for raw_email in mail_server.wait_for_emails("agent", 4).await {
        statuses.push(describe_link(&server, &raw_email).await.0);
    }
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 200, 404, 404], "the request over the limit must keep the link");
    assert!(mail_server.read_mailbox("nobody").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn smtp_needs_a_trusted_certificate_and_the_right_password() {
    let mut mail_server = MailServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    create_certificate_for_name(folder.path(), &mail_server.ip_address().to_string())
        .expect("cannot create a certificate");
    mail_server.require_smtp_tls_and_login(folder.path()).await;

    let authority = folder.path().join("ca.pem");
    let send_test_email = async |password: &str, is_trusted: bool| {
        let url =
            mail_server.smtp_url().replace("//", &format!("//shop:{password}@")) + "?tls=required";
        let mut options = ServerOptions::default().with_setting("courier.smtp_url", url);
        if is_trusted {
            options = options.with_setting("courier.smtp_ca_file", authority.display());
        }
        let server = options.start_server().await;
        assert_eq!(server.http_client().get("/mailbox/").await.status.as_u16(), 404);
        call_as_supervisor(&server, "SendTestEmail", json!({ "email": "ada@customer.test" })).await
    };
    let (untrusted, wrong_password, accepted) = tokio::join!(
        send_test_email("secret", false),
        send_test_email("wrong", true),
        send_test_email("secret", true),
    );
    assert!(untrusted.1.to_string().contains("certificate"), "{untrusted:?}");
    assert!(wrong_password.1.to_string().contains("535"), "{wrong_password:?}");
    assert_eq!(accepted, (200, json!({})));
    assert_eq!(mail_server.wait_for_emails("ada", 1).await.len(), 1);
}
