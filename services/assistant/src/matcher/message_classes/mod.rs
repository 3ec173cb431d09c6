//! Recognises greetings, thanks, wishes for a person and complaints. It learns them from the phrases
//! in `examples`, and reads each clause alone, so a courtesy never hides the question beside it.
//! `concerns` finds dangers and wishes to buy, and complaints that lie deep in a long email.

mod clauses;
mod concerns;
mod phrases;
#[cfg(test)]
mod tests;

use clauses::{Clause, ClauseClassifier, LABELS};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::knowledge::assistant::{MessageClass, MessageReading, split_clauses};
use std::sync::LazyLock;

const MAX_READ_BYTES: usize = 2_000;
/// Two Chinese characters and a comma.
const MAX_HELLO_BYTES: usize = 9;
const MAX_CLAUSES: usize = 30;

static CLASSIFIER: LazyLock<ClauseClassifier> = LazyLock::new(ClauseClassifier::fit);

/// The first call of a process learns the classes.
pub fn read_message(text: &str) -> MessageReading {
    let mut texts = split_clauses(Shortened::to_bytes(text, MAX_READ_BYTES).sample());
    let is_whole = text.len() <= MAX_READ_BYTES && texts.len() <= MAX_CLAUSES;
    texts.truncate(MAX_CLAUSES);
    let mut clauses = Vec::from_iter(texts.into_iter().map(|text| CLASSIFIER.read_clause(text)));
    excuse_asides(&mut clauses);

    let class = choose_message_class(&clauses);
    let is_sure = match class.is_courtesy() {
        true => {
            is_whole
                && clauses.iter().all(|clause| {
                    clause.is_sure
                        && (clause.class != MessageClass::Greeting || class == clause.class)
                })
        }
        false => clauses.iter().any(|clause| clause.class == class && clause.is_sure),
    };
    let asking = clauses.iter().filter(|clause| !(clause.class.is_courtesy() && clause.is_sure));
    let question: String = asking.map(|clause| clause.text).collect();
    let question = question.trim().to_owned();

    let has_complaint = clauses.iter().any(|clause| clause.class == MessageClass::Complaint);
    let concern = match concerns::find_concern(text) {
        Some(MessageClass::Danger) => Some(MessageClass::Danger),
        _ if class == MessageClass::Person && is_sure => None,
        _ if has_complaint => Some(MessageClass::Complaint),
        other => other,
    };
    MessageReading {
        class: concern.unwrap_or(class),
        is_sure: is_sure || concern.is_some(),
        question,
    }
}

/// Beside thanks or a hello, an unclear clause is probably more of the same.
fn excuse_asides(clauses: &mut [Clause<'_>]) {
    if clauses.iter().any(|one| matches!(one.class, MessageClass::Thanks | MessageClass::Greeting))
    {
        for clause in clauses.iter_mut().filter(|clause| clause.may_be_aside) {
            clause.class = MessageClass::Filler;
            clause.is_sure = false;
        }
    }
}

fn choose_message_class(clauses: &[Clause<'_>]) -> MessageClass {
    let has = |class: &MessageClass| clauses.iter().any(|clause| clause.class == *class);
    // "Thanks, one more question" must not resolve the request, and "Hi, thanks" is in doubt.
    let announces_more = clauses.iter().enumerate().any(|(place, clause)| {
        clause.class == MessageClass::Greeting
            && (place > 0
                || clause.text.trim().len() > MAX_HELLO_BYTES
                || clause.text.trim().contains(' '))
    });

    match LABELS.into_iter().map(|(_, class)| class).find(has) {
        Some(MessageClass::Thanks) if announces_more => MessageClass::Greeting,
        class => class.unwrap_or(MessageClass::Filler),
    }
}
