//! Applies the opening hours to a request that has reached the team. Queueing does so instead for a
//! new live chat, whose visitor it asks for an address.

use crate::automation::rules::{BuiltInText, RuleEngine, built_in_text};
use crate::chat::decisions::assignment::events_for_queue_change;
use crate::chat::event::Event;
use crate::chat::parts::phase::{ContactStatus, ConversationPhase};
use crate::chat::state::Conversation;
use crate::chat::values::{MessageSource, QueuedReason};
use crate::content::messages::escape_markdown;
use crate::opening_hours::{OpeningHours, OpeningState};
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::{Millis, Timestamp};

const WE_ARE_CLOSED: BuiltInText = [
    ("en", "We are closed right now. Our team will reply when we open again."),
    ("de", "Wir haben gerade geschlossen. Unser Team antwortet, sobald wir wieder da sind."),
    ("es", "Ahora estamos cerrados. Nuestro equipo te responderá cuando volvamos a abrir."),
    ("fr", "Nous sommes actuellement fermés. Notre équipe vous répondra dès la réouverture."),
    ("zh", "现在是非工作时间，客服团队会在上班后回复您。"),
    ("ar", "نحن خارج ساعات العمل الآن. سيرد فريقنا عند عودتنا."),
    ("it", "Al momento siamo chiusi. Ti risponderemo alla riapertura."),
    ("ja", "ただいま営業時間外です。営業再開後に返信いたします。"),
    ("nl", "We zijn nu gesloten. We antwoorden zodra we weer open zijn."),
    ("pt", "Estamos fechados no momento. Responderemos quando reabrirmos."),
];

const NEXT_OPENING: BuiltInText = [
    ("en", "Next opening: "),
    ("de", "Wieder erreichbar: "),
    ("es", "Próxima apertura: "),
    ("fr", "Prochaine ouverture : "),
    ("zh", "下次上班时间："),
    ("ar", "نفتح مجددًا: "),
    ("it", "Riapriamo: "),
    ("ja", "次の営業開始："),
    ("nl", "We zijn weer open: "),
    ("pt", "Reabrimos: "),
];

impl RuleEngine {
    /// `None` if the queue is always open.
    pub(crate) fn find_opening_hours(&self, queue: &QueueId) -> Option<&OpeningHours> {
        let closing = self.reception()?.queues.get(queue)?.as_ref()?;
        self.calendars().get(&closing.hours).map(|hours| &**hours)
    }

    /// The hours and the fallback of a queue that is closed.
    fn find_closing(
        &self,
        queue: &QueueId,
        now: Timestamp,
    ) -> Option<(&OpeningHours, Option<&QueueId>)> {
        let closing = self.reception()?.queues.get(queue)?.as_ref()?;
        let hours = self.calendars().get(&closing.hours).filter(|hours| !hours.is_open(now))?;
        Some((&**hours, closing.fallback.as_ref()))
    }

    /// Follows the fallbacks of closed queues. The last one may be closed too.
    pub(crate) fn find_open_queue<'q>(&'q self, queue: &'q QueueId, now: Timestamp) -> &'q QueueId {
        let queue_count = self.reception().map_or(0, |policy| policy.queues.len());
        let chain = std::iter::successors(Some(queue), |queue| self.find_closing(queue, now)?.1);
        chain.take(queue_count).last().unwrap_or(queue)
    }
}

pub(crate) fn leave_closed_queue(
    conversation: &mut Conversation,
    events: &mut Vec<Event>,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) {
    let may_move = *conversation.phase() == ConversationPhase::Inbox
        && conversation.assignee().is_none()
        && !conversation.is_with_assistant();
    if let Some(engine) = engine.filter(|_| may_move) {
        let queue = engine.find_open_queue(conversation.queue(), now).clone();
        conversation.append_system_events(
            events_for_queue_change(conversation, queue),
            events,
            now,
        );
    }
}

/// Tells the customer once until the queue opens, and not while somebody replies all the same.
pub(crate) fn tell_if_closed(
    conversation: &mut Conversation,
    events: &mut Vec<Event>,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) {
    let engine = engine.filter(|_| may_get_closed_notice(conversation));
    let Some((hours, _)) = engine.and_then(|engine| engine.find_closing(conversation.queue(), now))
    else {
        return;
    };
    let attended_at = conversation.thread.latest_messages().attended_at();
    if attended_at.is_some_and(|at| hours.open_time_between(at, now) == Millis::ZERO) {
        return;
    }

    let text = write_closed_notice(hours, conversation.start.language(), now);
    let notice = conversation.head.event_for_rule_message(text.into(), None);
    conversation.append_system_events(
        [notice.with_source(Some(MessageSource::ClosedNotice))],
        events,
        now,
    );
}

fn may_get_closed_notice(conversation: &Conversation) -> bool {
    let is_ignored_by_queueing = match *conversation.phase() {
        ConversationPhase::Inbox => true,
        ConversationPhase::Waiting => {
            matches!(conversation.lifecycle.arrival().reason, QueuedReason::Woken(_))
                || conversation.lifecycle.contact_status() == ContactStatus::Provided
        }
        _ => false,
    };
    is_ignored_by_queueing
        && !conversation.request().is_with_automation()
        && !conversation.delivery.may_be_with_robot()
}

fn write_closed_notice(hours: &OpeningHours, language: &str, now: Timestamp) -> String {
    let closed = built_in_text(&WE_ARE_CLOSED, language);
    let opening = match hours.opening_state(now) {
        OpeningState::Closed { until } => until.and_then(|at| hours.format_minute(at)),
        OpeningState::Open { .. } => None,
    };
    let Some(opening) = opening else { return closed.to_string() };

    let zone = escape_markdown(hours.time_zone_name());
    format!("{closed}\n{}{opening} ({zone})", built_in_text(&NEXT_OPENING, language))
}
