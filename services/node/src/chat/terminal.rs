//! Formats a conversation for a terminal as plain lines. Control characters in messages must never
//! reach the terminal.

use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{Event, Outcome, Participant, ParticipantKind, WakesOn};
use serde_json::json;

/// Prints a remark about the connection or the conversation.
pub(crate) fn print_remark(text: &str) {
    println!("· {}", replace_control_characters(text));
}

/// Prints an event. `own_id` is the id of the person at this terminal.
pub(crate) fn print_event(chat_event: &Event, own_id: &str) {
    println!("{}", format_event(chat_event, own_id));
}

pub(crate) fn format_event(event: &Event, own_id: &str) -> String {
    let by = event.by.as_ref();
    let author = match by {
        Some(p) if p.id == own_id && !own_id.is_empty() => "you".to_owned(),
        Some(p) => participant_name(p),
        None => "frontdesk".to_owned(),
    };

    let Some(body) = &event.body else { return format!("· {:>4} (unknown event)", event.seq) };
    let text = match body {
        Body::Message(m) => {
            let files: String =
                m.attachments.iter().map(|a| format!(" [{} {} B]", a.name, a.size)).collect();
            // Empty messages cannot be sent, so an empty one was erased.
            let is_erased = m.text.is_empty() && files.is_empty();
            let message_text = if is_erased { "(erased)" } else { &m.text };
            return format!(
                "  {:>4} {author}: {}",
                event.seq,
                replace_control_characters(&(message_text.to_owned() + &files))
            );
        }
        Body::Note(n) if n.mentions.is_empty() => format!("{author} noted: {}", n.text),
        Body::Note(n) => {
            let names: Vec<String> = n.mentions.iter().map(participant_name).collect();
            format!("{author} noted for {}: {}", names.join(", "), n.text)
        }
        Body::Whisper(w) => format!("{author} whispered: {}", w.text),
        Body::AgentInvited(i) => {
            format!("{author} invited {}: {}", participant_name_or_empty(i.agent.as_ref()), i.note)
        }
        Body::GuestJoined(j) => {
            format!("{} has joined as a guest", participant_name_or_empty(j.agent.as_ref()))
        }
        Body::GuestLeft(l) => format!("{} has left", participant_name_or_empty(l.agent.as_ref())),
        Body::PriorityChanged(p) => {
            format!("{author} set the priority to {:+} minutes", p.extra_priority_minutes)
        }
        Body::Started(_) => format!("{author} started the chat"),
        Body::Queued(q) => format!("waiting in the queue {}", q.queue),
        Body::Offered(o) => format!("offered to {}", participant_name_or_empty(o.agent.as_ref())),
        Body::OfferEnded(o) => {
            format!(
                "{} did not accept the offer ({})",
                participant_name_or_empty(o.agent.as_ref()),
                enum_value_label(o.outcome().as_str_name())
            )
        }
        Body::MovedToInbox(q) => format!("in the inbox of the queue {}", q.queue),
        Body::QueueChanged(q) => format!("moved to the queue {}", q.queue),
        Body::AssigneeChanged(a) if a.assignee.is_none() => "unassigned".into(),
        Body::AssigneeChanged(a) => {
            format!("assigned to {}", participant_name_or_empty(a.assignee.as_ref()))
        }
        Body::Assigned(a) => format!("{} has joined", participant_name_or_empty(a.agent.as_ref())),
        Body::Released(r) => format!("{} has left", participant_name_or_empty(r.agent.as_ref())),
        Body::Transferred(t) => {
            let recipient = if t.to_agent.is_some() {
                participant_name_or_empty(t.to_agent.as_ref())
            } else {
                t.to_queue.clone()
            };
            let mut skills: Vec<String> =
                t.to_skills.iter().map(|(skill, level)| format!(" {skill} {level}")).collect();
            skills.sort();
            format!("{author} transferred the chat to {recipient}{}: {}", skills.concat(), t.note)
        }
        Body::TagsChanged(t) => format!("tags: {}", t.tags.join(", ")),
        Body::Resolved(c) => match c.outcome() {
            Outcome::Blocked => "resolved: the visitor was blocked".to_owned(),
            Outcome::Expired | Outcome::Unconfirmed | Outcome::Missed => {
                "resolved: the visitor had left".to_owned()
            }
            _ => format!("{author} resolved the chat"),
        },
        Body::CustomerIdentified(_) => "the visitor is signed in".to_owned(),
        Body::Activity(a) if a.text.is_empty() => format!("{} (erased)", a.kind),
        Body::Activity(a) => a.text.clone(),
        Body::MessageRemoved(m) => format!("message {} was removed", m.seq),
        Body::Erased(_) => "the messages are erased".to_owned(),
        Body::Snoozed(p) => {
            let cause =
                if p.wakes_on() == WakesOn::Reply { " for the visitor's answer" } else { "" };
            let until = p.until.as_ref().map(|at| format!(" until {}", json!(at)));
            format!(
                "{author} snoozed the chat{cause}{}",
                until.unwrap_or_default().replace('"', "")
            )
        }
        Body::FieldsChanged(f) => {
            let mut fields: Vec<_> = f.values.iter().map(|(k, v)| format!("{k}={v}")).collect();
            fields.sort();
            format!("fields: {}", fields.join(", "))
        }
        Body::DueTimesChanged(d) => match d.due_times.first() {
            Some(due) => {
                let target = enum_value_label(due.target().as_str_name());
                format!("due: {target} by {}", json!(due.at)).replace('"', "")
            }
            None => "nothing is due".to_owned(),
        },
        Body::ReplyScheduled(r) => format!("{author} scheduled a reply: {}", r.text),
        Body::ReplyStopped(r) if r.held => format!("reply {} is held", r.seq),
        Body::ReplyStopped(r) => format!("{author} cancelled reply {}", r.seq),
        Body::DeliveryReported(d) => {
            format!("reply {}: {}", d.seq, enum_value_label(d.outcome().as_str_name()))
        }
        Body::RecipientsChanged(r) => format!("replies go to {} {}", r.to, r.copies.join(" ")),
        Body::TargetMissed(m) => {
            format!("missed the target: {}", enum_value_label(m.target().as_str_name()))
        }
        Body::Reopened(_) => format!("{author} reopened the chat"),
        Body::ContactRequested(_) => {
            "no agent yet: type /contact EMAIL [message] to get an answer later".to_owned()
        }
        Body::ContactProvided(c) => {
            format!("{author} can be reached at {} {}: {}", c.email, c.phone, c.text)
        }
        Body::RuleFired(r) => format!("rule {}: {}", r.rule, r.actions.join(", ")),
        Body::AlarmRaised(a) => {
            let kind = a.kind().as_str_name().trim_start_matches("ALARM_KIND_").to_lowercase();
            format!("alarm: {}", kind.replace('_', " "))
        }
        Body::AlarmScheduled(a) => match &a.due_at {
            Some(at) => format!("next alarm at {}", json!(at)).replace('"', ""),
            None => "no alarm is scheduled".to_owned(),
        },
        Body::TransferReturned(t) => {
            format!(
                "nobody accepted the transfer: the chat returns to {}",
                participant_name_or_empty(t.to_agent.as_ref())
            )
        }
        Body::Rated(r) => format!("{author} rated the chat {}/5 {}", r.score, r.comment),
    };
    format!("· {:>4} {}", event.seq, replace_control_characters(&text))
}

/// The participant's name, or the kind of participant if there is no name.
pub(crate) fn participant_name(p: &Participant) -> String {
    if !p.name.is_empty() {
        return replace_control_characters(&p.name);
    }
    match p.kind() {
        ParticipantKind::Visitor => "visitor",
        ParticipantKind::Agent => "agent",
        ParticipantKind::Bot => "bot",
        ParticipantKind::Supervisor => "supervisor",
        ParticipantKind::System | ParticipantKind::Unspecified => "frontdesk",
    }
    .to_owned()
}

fn participant_name_or_empty(p: Option<&Participant>) -> String {
    p.map(participant_name).unwrap_or_default()
}

/// The last word of an enum value: `OFFER_OUTCOME_EXPIRED` → `expired`.
pub(crate) fn enum_value_label(value: &str) -> String {
    value.rsplit('_').next().unwrap_or_default().to_lowercase()
}

/// Replaces control characters by spaces, because they could change what the terminal shows.
pub(crate) fn replace_control_characters(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_proto::v1::Message;

    #[test]
    fn control_characters_become_spaces() {
        let body = Message { text: "a\u{1b}[2Jb\nc".into(), ..Default::default() };
        let event = Event { seq: 3, body: Some(Body::Message(body)), ..Default::default() };
        assert_eq!(format_event(&event, ""), "     3 frontdesk: a [2Jb c");
    }
}
