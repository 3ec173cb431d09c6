//! Compares the folded end of a reply with the conversation. Mere thanks leave it resolved, so a wish
//! below the signature or inside Outlook's quotation must never pass as history.

use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use super::signatures::{list_typed_lines, split_off_signature};
use crate::channels::email::outgoing::framing_words;
use crate::channels::quoted_text::typed_lines;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::{
    ConversationSummary, CustomerState, EventBody, MAX_TEXT_BYTES, ReceivedMessage,
};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Participant;
use frontdesk_rpc::ApiError;

/// Bounds the comparison. A longer quotation counts as new.
const MAX_COMPARED_LINES: usize = 300;
/// The line above a signature (RFC 3676).
const SIGNATURE_SEPARATOR: &str = "-- \n";

impl EmailReceiver {
    /// Marks a reply whose folded end may hide a wish. After a resolve it also folds the signature
    /// below a rating, which would otherwise be read as the rating's comment.
    pub(super) async fn judge_folded_words(
        &self,
        personal: &PersonalEmail<'_>,
        summary: &ConversationSummary,
        received: &mut ReceivedMessage,
    ) -> Result<(), ApiError> {
        let email = personal.email;
        let agent = summary.last_agent.as_ref().map_or("", |agent| &agent.name);
        if summary.phase.customer_state() == CustomerState::Resolved
            && let Some((words, signature)) =
                split_off_signature(&email.reply_text, &email.sender_name, agent)
        {
            let folded = format!("{signature}\n\n{}", email.folded_text);
            let delimited = format!("{SIGNATURE_SEPARATOR}{folded}");
            if words.len() + folded.len() <= MAX_TEXT_BYTES
                && !self.has_new_words(personal, summary, &delimited).await?
            {
                received.text = words.into();
                received.origin.email.folded_text = folded.trim().into();
                return Ok(());
            }
        }

        received.origin.folds_new_words =
            self.has_new_words(personal, summary, &email.folded_text).await?;
        Ok(())
    }

    async fn has_new_words(
        &self,
        personal: &PersonalEmail<'_>,
        summary: &ConversationSummary,
        folded: &str,
    ) -> Result<bool, ApiError> {
        if folded.len() > MAX_TEXT_BYTES {
            return Ok(true);
        }

        let sender = &personal.email.sender_name;
        let lines = list_lines_to_compare(folded, sender);
        let mut known = vec![sender.clone(), framing_words(personal.site, summary)];
        if !has_new_line(&lines, &known) {
            return Ok(false);
        }

        known.extend(self.read_earlier_texts(summary).await?);
        Ok(has_new_line(&lines, &known))
    }

    /// Reads one page, so the quotation of a very long conversation counts as new.
    async fn read_earlier_texts(
        &self,
        summary: &ConversationSummary,
    ) -> Result<Vec<String>, ApiError> {
        let mut texts = Vec::new();
        for followed in self
            .context
            .sessions
            .follow_event_page(summary.id, Seq::ZERO, SystemRight::Delivery)
            .await?
            .events
        {
            let event = followed.into_event()?;
            let EventBody::Message { text, .. } = &event.body else { continue };
            let is_plain = event.by.id == summary.visitor.id;
            texts.push(if is_plain { text.to_string() } else { markdown_to_text(text) });
            texts.push(event.by.name.to_string());
            texts.extend(event.body.email_facts().map(|facts| facts.folded_text.to_string()));
        }

        if let Some(agent) = summary.last_agent.as_ref().and_then(Participant::agent_id) {
            let call = self.context.desk.read_email_signature(&summary.site, agent);
            texts.push(markdown_to_text(&call.await?));
        }
        Ok(texts)
    }
}

/// Leaves out the lines that an email client has added, and those of a business card.
fn list_lines_to_compare<'t>(folded: &'t str, sender: &str) -> Vec<&'t str> {
    let mut separators = folded.match_indices(SIGNATURE_SEPARATOR).map(|(at, _)| at);
    let Some(start) = separators.find(|at| *at == 0 || folded[..*at].ends_with('\n')) else {
        return typed_lines(folded);
    };

    // The signature ends at the first line that the client has added. The quotation follows there,
    // in which a typed "NO" is no company.
    let (above, below) = folded.split_at(start);
    let typed = Vec::from_iter(typed_lines(below).into_iter().skip_while(|line| line.is_empty()));
    let length = below.lines().zip(&typed).take_while(|(line, kept)| line == *kept).count();
    let (signature, quotation) = typed.split_at(length);
    [typed_lines(above), list_typed_lines(signature, sender), quotation.to_vec()].concat()
}

fn has_new_line(lines: &[&str], known: &[String]) -> bool {
    let known = comparable_words(&known.join(" "));
    // The footer of an HTML email has all its parts in one line.
    let lines = lines.iter().flat_map(|line| line.split('·'));

    let mut lines = lines.map(comparable_words).filter(|words| !words.trim().is_empty());
    lines.by_ref().take(MAX_COMPARED_LINES).any(|words| !known.contains(&words))
        || lines.next().is_some()
}

/// Email clients wrap lines and rewrite links, so only the words count. Each stands between spaces.
fn comparable_words(text: &str) -> String {
    let parts = text.split(|c: char| c.is_whitespace() || matches!(c, '<' | '>'));
    let parts = parts.filter(|part| !part.contains("://") && !part.contains('@'));
    let words = parts.flat_map(|part| part.split(|c: char| !c.is_alphanumeric()));
    format!(" {} ", Vec::from_iter(words.filter(|word| !word.is_empty())).join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_that_nobody_has_written_before_are_new() {
        let known = ["Cancel order 4\n-- \nAda, Byron Ltd", "It is done now."].map(str::to_owned);
        let outlook = "-----Original Message-----\nFrom: Shop\nSent: Monday\nSubject: Order\n\n";

        for (folded, is_new) in [
            ("-- \nAda, Byron Ltd", false),
            (
                "Sent from my iPhone\n\nOn 4 May, Shop <\nhelp@shop.example> wrote:\n> Anything",
                false,
            ),
            (format!("{outlook}It is\ndone now<https://shop.example>.").as_str(), false),
            ("It is done · Byron Ltd", false),
            ("-- \nAda Byron\nHead of Sales\n+44 20 7946 0000", false),
            (format!("-- \nAda\n\n{outlook}It is done now.\nNO").as_str(), true),
            ("-- \nCancel order 5", true),
            ("-- \nAda\nP.S. Call me", true),
            (format!("{outlook}It is done now. <-- NO").as_str(), true),
        ] {
            let lines = list_lines_to_compare(folded, "Ada");
            assert_eq!(has_new_line(&lines, &known), is_new, "{folded}");
        }
    }
}
