//! The words that Frontdesk adds to emails. `{site}` stands for the site's title.

mod arabic;
mod chinese;
mod dutch;
mod english;
mod french;
mod german;
mod italian;
mod japanese;
mod languages;
mod portuguese;
mod spanish;

pub(super) use languages::texts_for_language;

pub(super) struct EmailTexts {
    pub(super) language: &'static str,
    pub(super) attribution: &'static str,
    /// For `strftime`: the date, and the time of day that follows it.
    pub(super) time_patterns: [&'static str; 2],
    pub(super) answers_subject: &'static str,
    pub(super) answers_heading: &'static str,
    /// Ends each email of the assistant.
    pub(super) automatic_answer: &'static str,
    pub(super) open_conversation: &'static str,
    pub(super) reply_hint: &'static str,
    pub(super) survey_heading: &'static str,
    pub(super) scale_hint: &'static str,
    pub(super) file: &'static str,
    pub(super) you: &'static str,
    pub(super) reference: &'static str,
    pub(super) transcript_subject: &'static str,
    pub(super) transcript_shortened: &'static str,
    pub(super) time_zone: &'static str,
    pub(super) why_sent: &'static str,
    pub(super) unsubscribe: &'static str,
    pub(super) invitation_subject: &'static str,
    pub(super) invitation_text: &'static str,
    pub(super) reset_subject: &'static str,
    pub(super) reset_text: &'static str,
    pub(super) choose_password: &'static str,
    pub(super) security_subject: &'static str,
    pub(super) security_text: &'static str,
    /// Has `{count}`.
    pub(super) security_omitted: &'static str,
    pub(super) health_subject: &'static str,
    pub(super) open_health: &'static str,
    pub(super) mail_server_is_back: &'static str,
    pub(super) off_call_subject: &'static str,
    pub(super) off_call_text: &'static str,
    pub(super) test_subject: &'static str,
    pub(super) test_text: &'static str,
}

impl EmailTexts {
    /// For the attribute `dir`. Many email clients ignore `auto`.
    pub(super) fn direction(&self) -> &'static str {
        if self.language == "ar" { "rtl" } else { "ltr" }
    }
}

pub(super) fn fill_in_site(text: &str, site_title: &str) -> String {
    text.replace("{site}", site_title)
}

#[cfg(test)]
mod tests {
    use super::texts_for_language;

    #[test]
    fn every_language_of_the_widget_has_texts_with_their_placeholders() {
        for language in ["ar", "de", "en", "es", "fr", "it", "ja", "nl", "pt", "zh"] {
            let texts = texts_for_language(&format!("{language}-XX"));

            assert_eq!(texts.language, language);
            for (text, placeholder) in [
                (texts.answers_subject, "{site}"),
                (texts.transcript_subject, "{site}"),
                (texts.why_sent, "{site}"),
                (texts.attribution, "{time}"),
                (texts.attribution, "{sender}"),
                (texts.scale_hint, "{min}"),
                (texts.scale_hint, "{max}"),
            ] {
                assert!(text.contains(placeholder), "{text}");
            }
        }
    }
}
