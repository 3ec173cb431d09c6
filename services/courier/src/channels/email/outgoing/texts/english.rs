//! The words of emails in English.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "en",
    attribution: "On {time}, {sender} wrote:",
    time_patterns: ["%-d %b %Y", " at %H:%M"],
    answers_subject: "Your conversation with {site}",
    answers_heading: "You have a new answer",
    automatic_answer: "This is an automatic answer. Reply to it if you need a person.",
    open_conversation: "Open the conversation",
    reply_hint: "You can also reply to this email.",
    survey_heading: "Tell us what you think",
    scale_hint: "You can also reply with just a number, from {min} (worst) to {max} (best).",
    file: "File",
    you: "You",
    reference: "Reference",
    transcript_subject: "Transcript of your conversation with {site}",
    transcript_shortened: "The conversation is long, so this email shows only its end.",
    time_zone: "Time zone",
    why_sent: "This address was given in a conversation with {site}.",
    unsubscribe: "Stop automatic emails",
    invitation_subject: "You are invited to the support team of {site}",
    invitation_text: "Choose a password to start answering customers. The link works once and is \
        valid for 7 days.",
    reset_subject: "Choose a new password for {site}",
    reset_text: "The link works once and is valid for 24 hours. If you did not ask for it, ignore \
        this email. Your password then stays the same.",
    choose_password: "Choose a password",
    security_subject: "{site}: activity that concerns security",
    security_omitted: "The list below leaves out further actions ({count}), so see the audit log.",
    security_text: "Somebody has asked for these actions as an administrator. If you expected \
        them, there is nothing to do. Otherwise sign that person out on all devices, \
        have the password changed, and read the audit log, which lists every action.",
    health_subject: "{site}: a problem needs your attention",
    open_health: "See what to do",
    mail_server_is_back: "The mail server was not working, and has now accepted this email. Waiting replies follow.",
    off_call_subject: "You are no longer on call",
    off_call_text: "Push notifications no longer reach your device, so you could miss a customer \
        who is waiting. To go on call again, open Frontdesk on that device.",
    test_subject: "Test email from {site}",
    test_text: "Your email settings work. Customers see this sender.",
};
