//! The HTML of `/mailbox/`. A mail is shown in a frame that may run no script.

use crate::pages::plain_page::build_plain_page;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::DevMail;
use maud::{Markup, html};

const TITLE: &str = "Mailbox · Frontdesk";

pub(crate) struct MailboxView<'a> {
    pub(crate) key: &'a str,
    pub(crate) now: Timestamp,
    pub(crate) mails: &'a [DevMail],
    pub(crate) shown_mail: Option<&'a DevMail>,
    /// Set while a new mail is written.
    pub(crate) incoming_addresses: Option<Vec<&'a str>>,
    pub(crate) notice: Option<&'a str>,
}

pub(crate) fn build_locked_page() -> Response {
    let body = html! {
        main class="card alone stack" {
            h1 { "Mailbox" }
            p {
                "This page shows the mails that Frontdesk would have sent. Open it once with the \
                 link that " code { "frontdesk dev" } " has printed after the word Mailbox."
            }
            form action="./" {
                label { "Or paste that link here" input name="key" required autocomplete="off"; }
                button { "Open the mailbox" }
            }
        }
    };
    build_plain_page("en", TITLE, &body)
}

pub(crate) fn build_mailbox_page(view: &MailboxView<'_>) -> Response {
    let body = html! {
        header {
            h1 { "Mailbox" }
            p class="muted" { "No mail server is set, so mails end here. You play the customer." }
            a href="./" { "Refresh" }
            a class="button" href="?new=true" { "New mail" }
        }
        div class="mailbox" {
            (list_to_html(view))
            main class="card stack" {
                @if let Some(notice) = view.notice { p class="notice" role="status" { (notice) } }
                @if let Some(addresses) = &view.incoming_addresses {
                    (new_mail_form(view.key, addresses))
                } @else if let Some(mail) = view.shown_mail {
                    (mail_to_html(view.key, mail))
                } @else {
                    h2 { "No mail yet" }
                    p {
                        "Leave an e-mail address in the " a href="../demo/" { "demo shop" }
                        " and close its tab. Then answer in the "
                        a href="../" { "workspace" } ". The unread answer arrives here."
                    }
                }
            }
        }
    };

    let mut response = build_plain_page("en", TITLE, &body);
    // Only while there is no form whose text a reload would lose.
    if view.mails.is_empty() && view.incoming_addresses.is_none() {
        response.headers_mut().insert(header::REFRESH, HeaderValue::from_static("5"));
    }
    response
}

fn list_to_html(view: &MailboxView<'_>) -> Markup {
    let shown_number = view.shown_mail.map(|mail| mail.number);
    html! {
        nav aria-label="Mails" {
            @for mail in view.mails {
                @let current = (Some(mail.number) == shown_number).then_some("true");
                a href={ "?mail=" (mail.number) } aria-current=[current] {
                    strong { (mail.subject) }
                    span class="muted" { (mail.to) " · " (describe_age(mail.at, view.now)) }
                }
            }
        }
    }
}

fn describe_age(at: Timestamp, now: Timestamp) -> String {
    match now.since(at).get() / 60_000 {
        0 => "just now".to_owned(),
        minutes @ 1..120 => format!("{minutes} min ago"),
        minutes => format!("{} h ago", minutes / 60),
    }
}

fn mail_to_html(key: &str, mail: &DevMail) -> Markup {
    html! {
        h2 { (mail.subject) }
        p class="muted" { "From " (mail.from) " to " (mail.to) }
        iframe title="The mail" srcdoc=(mail.html)
            sandbox="allow-popups allow-popups-to-escape-sandbox" {}
        @if mail.can_be_answered {
            form method="post" action="./" {
                input type="hidden" name="key" value=(key);
                input type="hidden" name="reply_to" value=(mail.number);
                label { "Reply as " (mail.to) textarea name="text" rows="3" maxlength="4000" required {} }
                button { "Reply" }
            }
        }
    }
}

fn new_mail_form(key: &str, incoming_addresses: &[&str]) -> Markup {
    html! {
        h2 { "New mail" }
        @if incoming_addresses.is_empty() {
            p { "First add an incoming address on the page Mail of the " a href="../#/settings/mail" { "settings" } "." }
        } @else {
            form method="post" action="./" {
                input type="hidden" name="key" value=(key);
                label { "Your name" input name="name" value="Ada Lovelace"; }
                label { "From" input type="email" name="from" value="ada@customer.example" required; }
                label {
                    "To"
                    select name="to" { @for address in incoming_addresses { option { (address) } } }
                }
                label { "Subject" input name="subject" required; }
                label { "Text" textarea name="text" rows="6" maxlength="4000" required {} }
                button { "Send" }
            }
        }
    }
}
