//! Cuts answers into the parts that a platform takes. The same messages always give the same parts.

use super::ChannelLimits;
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::{Attachment, Event, EventBody, MessageSource};
use frontdesk_core::ids::Seq;

/// Leaves 140 bytes for the public URL.
const ACTION_LINK_BYTES: usize = 250;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlannedPartContent {
    Text(String),
    Buttons(String, Vec<QuestionButton>),
    File(Attachment),
    /// The platform does not take this file.
    LinkToFile(Attachment),
    /// A text, and the link that takes the place of the buttons of this question.
    LinkToAction(String, Seq),
    /// A filled template, as the agent has sent it.
    Template(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuestionButton {
    pub label: String,
    /// Comes back from the platform.
    pub data: String,
    pub ask_seq: Seq,
    pub value: String,
}

pub(super) fn question_buttons(event: &Event) -> Vec<QuestionButton> {
    let Some(ask) = event.body.asked_question() else { return Vec::new() };
    let choices: Vec<(String, String)> = match ask.kind {
        QuestionKind::Stars => (1..=5).map(|n| (n.to_string(), "★".repeat(n))).collect(),
        QuestionKind::Score => (0..=10).map(|n| (n.to_string(), n.to_string())).collect(),
        _ => ask.choices.iter().map(|c| (c.value.to_string(), c.label.to_string())).collect(),
    };

    // The customer still sees the buttons of earlier conversations.
    let mark = event.conversation.as_uuid().as_u128() % 1_000_000;
    let ask_seq = event.seq;
    let to_button = |(index, (value, label))| QuestionButton {
        label,
        data: format!("{mark}_{ask_seq}_{index}"),
        ask_seq,
        value,
    };
    choices.into_iter().enumerate().map(to_button).collect()
}

impl ChannelLimits {
    /// Joins the texts. Only the last message may have files or a question.
    pub(super) fn cut_into_parts(&self, messages: &[&Event]) -> Vec<PlannedPartContent> {
        let mut texts = Vec::new();
        let mut buttons = Vec::new();
        let mut files = Vec::new();
        let mut linked_ask = None;
        for event in messages {
            let EventBody::Message { text, attachments, source, .. } = &event.body else {
                continue;
            };
            if self.has_templates && *source == Some(MessageSource::Template) {
                return vec![PlannedPartContent::Template(text.to_string())];
            }

            buttons = question_buttons(event);
            let label_limit = super::TextLimit::Chars(self.max_label_chars);
            if buttons.len() > self.max_buttons
                || !buttons.iter().all(|b| label_limit.fits(&b.label))
            {
                buttons.clear();
            }

            texts.push(markdown_to_text(&match event.body.asked_question() {
                Some(ask) if !buttons.is_empty() => ask.prompt.to_string(),
                Some(ask) if ask.asks_to_confirm_action() => {
                    linked_ask = Some(event.seq);
                    ask.prompt.to_string()
                }
                // In some countries 1 is the best mark. A real star would make an SMS dearer.
                Some(ask) if ask.kind == QuestionKind::Stars => {
                    format!("{text} (1 = \\* ... 5 = \\*\\*\\*\\*\\*)")
                }
                Some(ask) if ask.kind == QuestionKind::Score => format!("{text} (0-10)"),
                _ => text.to_string(),
            }));
            files.extend(attachments.iter().cloned());
        }

        let limit = self.text_with_buttons.filter(|_| !buttons.is_empty()).unwrap_or(self.text);
        let joined = texts.join("\n\n");
        let mut texts = limit.split_text(&joined);
        let prompt = texts.pop_if(|_| !buttons.is_empty());
        let question = prompt.map(|prompt| PlannedPartContent::Buttons(prompt.into(), buttons));
        // Some platforms allow only two automatic parts, and the result needs the second.
        let action_link = linked_ask.map(|ask_seq| {
            let room = "x".repeat(ACTION_LINK_BYTES);
            let text = texts.pop_if(|last| limit.fits(&format!("{last}{room}")));
            PlannedPartContent::LinkToAction(text.unwrap_or_default().into(), ask_seq)
        });
        let files =
            files.into_iter().map(|file| match self.takes_file(&file.media_type, file.size) {
                true => PlannedPartContent::File(file),
                false => PlannedPartContent::LinkToFile(file),
            });
        let texts = texts.into_iter().map(|text| PlannedPartContent::Text(text.into()));
        texts.chain(question).chain(action_link).chain(files).collect()
    }
}

/// The names and values of the parameters that make `filled` of `template`. Numbered parameters come
/// in the order of their numbers. The amount of white space does not matter.
pub fn match_template(template: &str, filled: &str) -> Option<Vec<(String, String)>> {
    let [template, filled] =
        [template, filled].map(|text| Vec::from_iter(text.split_whitespace()).join(" "));
    let mut pieces = template.split("{{").peekable();
    let mut parameters = Vec::new();
    let mut rest = filled.strip_prefix(pieces.next()?)?;
    while let Some(piece) = pieces.next() {
        let (name, fixed) = piece.split_once("}}")?;
        let (value, later) = match pieces.peek() {
            Some(_) => rest.split_once(fixed)?,
            None => (rest.strip_suffix(fixed)?, ""),
        };
        parameters.push((name.trim().to_owned(), value.to_owned()));
        rest = later;
    }

    parameters.sort_by_key(|(name, _)| (name.parse::<u32>().ok(), name.clone()));
    parameters.dedup();
    rest.is_empty().then_some(parameters)
}
