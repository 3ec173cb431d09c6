//! Decides the answers to questions and surveys. At most one question is open. An answer leaves a
//! resolved conversation resolved, so it must never hide a further wish.

use crate::automation::questions::QuestionPart;
use crate::automation::rules::{AnswerInput, GivenAnswer, QuestionKind};
use crate::chat::event::{Decision, EventBody, unasked_survey_answer};
use crate::chat::intent::praise::RatingMood;
use crate::chat::intent::ratings::split_rating;
use crate::chat::intent::verdict::{has_wish_beside_rating, is_wish_in_comment};
use crate::chat::state::Conversation;
use crate::chat::values::{
    ContactDetails, MessageIntent, ReceivedMessage, check_contact_details, is_messenger,
    parse_typed_contact,
};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::rejection;
use std::sync::Arc;

const MIN_PHONE_DIGITS: usize = 5;

/// A written answer after the resolve is read like a comment.
pub(crate) fn events_for_answer_command(
    conversation: &Conversation,
    id: &ClientMsgId,
    input: &AnswerInput,
) -> Decision {
    let answer = events_for_answer(conversation, id, input)?;
    let is_text = conversation
        .automation
        .open_question()
        .is_some_and(|(_, ask)| ask.kind == QuestionKind::Text);
    let mood = mood_of_answer(conversation, input);
    if is_text && conversation.is_resolved() && is_wish_in_comment(conversation, &input.value, mood)
    {
        return Ok([conversation.lifecycle.events_for_reopen_in_inbox(), answer].concat());
    }
    let has_wish = is_wish_in_comment(conversation, &input.comment, mood);
    Ok(reopen_for_wish(conversation, answer, has_wish))
}

/// A survey may ask for the stars first, and for a comment in a question of its own.
fn mood_of_answer(conversation: &Conversation, input: &AnswerInput) -> RatingMood {
    let kind = conversation.automation.open_question().map(|(_, ask)| ask.kind);
    match (kind, input.value.parse::<usize>(), conversation.labels.rating_score()) {
        (Some(QuestionKind::Stars), Ok(number), _) => RatingMood::of_score(number, 5),
        (Some(QuestionKind::Score), Ok(number), _) => RatingMood::of_score(number, 10),
        (_, _, Some(stars)) => RatingMood::of_score(stars.into(), 5),
        _ => RatingMood::Unrated,
    }
}

/// After the live chat nobody reads along, so a wish in the comment becomes a message.
pub(crate) fn events_for_rate_command(
    conversation: &Conversation,
    score: u8,
    comment: &Arc<str>,
) -> Decision {
    let Some(rated) = conversation.labels.event_for_rating(score, comment)? else {
        return Ok(vec![]);
    };
    let mood = RatingMood::of_score(score.into(), 5);
    if conversation.phase().is_live() || !is_wish_in_comment(conversation, comment, mood) {
        return Ok(vec![rated]);
    }

    let id = ClientMsgId::derived(format_args!("rating:{}", conversation.head.public_head_seq()));
    let answer = unasked_survey_answer(id, QuestionKind::Stars, score.into(), comment);
    Ok(reopen_for_wish(conversation, vec![answer, rated], true))
}

/// `None` if the message does not fit the question.
pub(crate) fn events_for_received_answer(
    conversation: &Conversation,
    received: &ReceivedMessage,
) -> Option<Vec<EventBody>> {
    let input = match &received.origin.button {
        Some(button) => {
            AnswerInput { ask_seq: button.ask_seq, value: button.value.clone(), comment: "".into() }
        }
        None if received.origin.is_command => return None,
        None => read_typed_answer(conversation, received)?,
    };
    let bodies = events_for_answer(conversation, &received.client_msg_id, &input).ok()?;

    let mood = mood_of_answer(conversation, &input);
    let has_wish = has_wish_beside_rating(conversation, &input.comment, mood, &received.origin);
    Some(reopen_for_wish(conversation, bodies, has_wish))
}

fn read_typed_answer(
    conversation: &Conversation,
    received: &ReceivedMessage,
) -> Option<AnswerInput> {
    let (ask_seq, ask) =
        conversation.automation.open_question().filter(|_| received.attachments.is_empty())?;
    let is_latest = conversation.delivery.is_last_message(ask_seq);
    let text = received.text.trim();
    let value = match ask.kind {
        _ if !is_latest && !conversation.is_resolved() => return None,
        QuestionKind::Stars | QuestionKind::Score => {
            let most = if ask.kind == QuestionKind::Stars { 5 } else { 10 };
            let (number, comment) = split_rating(text, most)?;
            return Some(AnswerInput {
                ask_seq,
                value: number.to_string().into(),
                comment: comment.into(),
            });
        }
        _ if !is_messenger(&received.origin.channel) => return None,
        QuestionKind::Choice => &*ask.find_typed_choice(text)?.value,
        QuestionKind::Email => text,
        _ if conversation.is_resolved() => return None,
        QuestionKind::Phone if text.matches(char::is_numeric).count() < MIN_PHONE_DIGITS => {
            return None;
        }
        QuestionKind::Phone | QuestionKind::Text | QuestionKind::Code => text,
    };
    Some(AnswerInput { ask_seq, value: value.trim().into(), comment: "".into() })
}

/// Reads a plain message as a choice if it is the choice's number or label. With an agent, a
/// number may mean anything.
pub(crate) fn choice_from_plain_text(
    conversation: &Conversation,
    text: &str,
) -> Option<AnswerInput> {
    let (ask_seq, ask) = conversation
        .automation
        .open_question()
        .filter(|_| conversation.lifecycle.has_no_agent_yet())?;
    let choice = ask.find_typed_choice(text)?;
    Some(AnswerInput { ask_seq, value: choice.value.clone(), comment: Arc::from("") })
}

pub(crate) fn events_for_answer(
    conversation: &Conversation,
    client_msg_id: &ClientMsgId,
    input: &AnswerInput,
) -> Decision {
    let Some((_, ask)) =
        conversation.automation.open_question().filter(|(seq, _)| *seq == input.ask_seq)
    else {
        return Err(CommandError::InvalidState(rejection::QUESTION_CLOSED));
    };

    let text = ask.answer_text(input)?;
    let answer = GivenAnswer {
        question: ask.question.clone(),
        kind: ask.kind_of_answer(&input.value),
        input: input.clone(),
    };
    let consequence = match ask.kind {
        QuestionKind::Email | QuestionKind::Phone => {
            Some(event_for_contact(conversation, &answer)?)
        }
        QuestionKind::Stars => answer
            .survey_number()
            .map(|score| EventBody::Rated { score, comment: input.comment.clone() }),
        _ => None,
    };
    let part = Some(QuestionPart::Answer(answer));
    let message = EventBody::text_message(client_msg_id.clone(), text, part);
    Ok(std::iter::once(message).chain(consequence).collect())
}

/// Adds the address or number to the contact details that the visitor has provided.
fn event_for_contact(
    conversation: &Conversation,
    answer: &GivenAnswer,
) -> Result<EventBody, CommandError> {
    let mut contact =
        conversation.readers.correspondents().contact().cloned().unwrap_or_else(|| {
            ContactDetails { email: Arc::from(""), phone: Arc::from(""), text: Arc::from("") }
        });
    let value = Arc::from(answer.input.value.trim());
    if answer.kind == QuestionKind::Email {
        contact = parse_typed_contact(&ContactDetails { email: value, ..contact })?;
    } else {
        // The address may have come with a channel's message, and is not this answer's mistake.
        contact.phone = value;
        check_contact_details(&contact)?;
    }
    Ok(EventBody::ContactProvided(contact))
}

/// Makes a question of a survey's answer that has a wish. The rating belongs to the request that
/// has ended, so the wish continues that one.
pub(crate) fn reopen_for_wish(
    conversation: &Conversation,
    mut answer: Vec<EventBody>,
    has_wish: bool,
) -> Vec<EventBody> {
    if has_wish
        && let Some(EventBody::Message { intent: intent @ MessageIntent::Rating, .. }) =
            answer.first_mut()
    {
        *intent = MessageIntent::Question;
        if conversation.is_resolved() {
            return [conversation.lifecycle.events_for_reopen_in_inbox(), answer].concat();
        }
    }
    answer
}
