//! Lists the words that Frontdesk puts around messages, so that a reply which quotes them is not
//! mistaken for new text.

use super::survey::SurveyScale;
use super::texts::{EmailTexts, fill_in_site, texts_for_language};
use crate::channels::email::text_language::list_own_languages;
use frontdesk_conversation::ConversationSummary;
use frontdesk_desk_core::sites::configuration::SiteConfig;

/// The words around the messages in the emails of this conversation.
pub(crate) fn framing_words(site: &SiteConfig, summary: &ConversationSummary) -> String {
    // Each email has the language in which the customer had last written.
    let languages = list_own_languages().map(texts_for_language);
    languages.map(|texts| framing_words_in(texts, site, summary)).join(" ")
}

fn framing_words_in(
    texts: &EmailTexts,
    site: &SiteConfig,
    summary: &ConversationSummary,
) -> String {
    let reference = summary.reference.to_string();
    let stars_hint = SurveyScale::Stars.reply_hint(texts);
    let score_hint = SurveyScale::Score.reply_hint(texts);
    let ratings = Vec::from_iter(SurveyScale::Score.ratings().map(|one| one.to_string())).join(" ");
    let signatures = site.email.addresses.iter().filter_map(|own| own.signature.as_deref());
    let signatures = Vec::from_iter(signatures).join(" ");

    let parts = [
        texts.answers_heading,
        texts.survey_heading,
        texts.open_conversation,
        texts.reply_hint,
        &stars_hint,
        &score_hint,
        &ratings,
        &signatures,
        &site.title,
        texts.reference,
        &reference,
        texts.why_sent,
        texts.unsubscribe,
    ];
    fill_in_site(&parts.join(" "), &site.title)
}
