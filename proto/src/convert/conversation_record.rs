//! Converts conversation records to and from protobuf. A record holds the facts that a replay
//! needs, without the transcript.

use super::enums::WireEnum as _;
use super::event::{parse_field, required_timestamp};
use super::{ConvertError, string_map_from_proto, string_map_to_proto, timestamp_to_proto};
use crate::v1;
use frontdesk_core::statistics::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, RecordedOffer, RecordedOfferOutcome,
    RoutingFacts,
};
use std::sync::Arc;

/// To the wire: the episodes that `is_wanted`.
pub fn conversation_record_to_proto(
    record: &ConversationRecord,
    matches_current_routes: bool,
    is_wanted: impl Fn(&Episode) -> bool,
) -> v1::RecordedConversation {
    let opening = &record.routing_facts;
    let episodes = record.episodes.iter().filter(|episode| is_wanted(episode));
    v1::RecordedConversation {
        conversation_id: record.conversation.to_string(),
        page: opening.page.to_string(),
        language: record.language.to_string(),
        attributes: string_map_to_proto(&opening.attributes),
        first_message: opening.first_message.to_string(),
        channel: record.channel.to_string(),
        matches_current_routes,
        episodes: episodes.map(episode_to_proto).collect(),
    }
}

fn episode_to_proto(episode: &Episode) -> v1::RecordedEpisode {
    let assignment = |assignment: &AssignmentPeriod| v1::RecordedAssignment {
        agent_id: assignment.agent.to_string(),
        queue: assignment.queue.to_string(),
        from: Some(timestamp_to_proto(assignment.from)),
        to: assignment.to.map(timestamp_to_proto),
    };
    let declined_offers =
        episode.offers.iter().filter(|offer| offer.outcome == Some(RecordedOfferOutcome::Declined));
    let declined_offer = |offer: &RecordedOffer| v1::RecordedDecline {
        agent_id: offer.agent.to_string(),
        queue: offer.queue.to_string(),
        at: Some(timestamp_to_proto(offer.at)),
    };
    let end = episode.ended.map_or(v1::EpisodeEnd::Unspecified, |(_, end)| end.to_proto());
    v1::RecordedEpisode {
        began_at: Some(timestamp_to_proto(episode.began_at)),
        queue: episode.queue.to_string(),
        ended_at: episode.ended.map(|(at, _)| timestamp_to_proto(at)),
        end: end.into(),
        assignments: episode.assignments.iter().map(assignment).collect(),
        declined_offers: declined_offers.map(declined_offer).collect(),
    }
}

/// Returns the record and its `matches_current_routes` flag. Fields that protobuf lacks stay empty.
pub fn conversation_record_from_proto(
    recorded: &v1::RecordedConversation,
) -> Result<(ConversationRecord, bool), ConvertError> {
    let record = ConversationRecord {
        conversation: parse_field(&recorded.conversation_id, "conversation_id")?,
        language: Arc::from(recorded.language.as_str()),
        tags: Vec::new(),
        episodes: recorded.episodes.iter().map(episode_from_proto).collect::<Result<_, _>>()?,
        channel: Arc::from(recorded.channel.as_str()),
        routing_facts: RoutingFacts {
            page: Arc::from(recorded.page.as_str()),
            attributes: string_map_from_proto(recorded.attributes.clone()),
            first_message: Arc::from(recorded.first_message.as_str()),
        },
    };
    Ok((record, recorded.matches_current_routes))
}

fn episode_from_proto(recorded: &v1::RecordedEpisode) -> Result<Episode, ConvertError> {
    let assignments: Vec<AssignmentPeriod> =
        recorded.assignments.iter().map(assignment_from_proto).collect::<Result<_, _>>()?;
    let ended_at = recorded
        .ended_at
        .as_ref()
        .map(|at| required_timestamp(Some(at), "ended_at"))
        .transpose()?;
    let began_at = required_timestamp(recorded.began_at.as_ref(), "began_at")?;
    Ok(Episode {
        first_assigned: assignments.first().map(|stint| (stint.from, stint.agent)),
        ended: ended_at.zip(EpisodeEnd::from_proto(recorded.end())),
        assignments,
        offers: recorded
            .declined_offers
            .iter()
            .map(declined_offer_from_proto)
            .collect::<Result<_, _>>()?,
        ..Episode::new(began_at, parse_field(&recorded.queue, "queue")?)
    })
}

fn assignment_from_proto(
    recorded: &v1::RecordedAssignment,
) -> Result<AssignmentPeriod, ConvertError> {
    Ok(AssignmentPeriod {
        agent: parse_field(&recorded.agent_id, "agent_id")?,
        queue: parse_field(&recorded.queue, "queue")?,
        from: required_timestamp(recorded.from.as_ref(), "from")?,
        to: recorded.to.as_ref().map(|at| required_timestamp(Some(at), "to")).transpose()?,
    })
}

fn declined_offer_from_proto(
    recorded: &v1::RecordedDecline,
) -> Result<RecordedOffer, ConvertError> {
    Ok(RecordedOffer {
        agent: parse_field(&recorded.agent_id, "agent_id")?,
        queue: parse_field(&recorded.queue, "queue")?,
        at: required_timestamp(recorded.at.as_ref(), "at")?,
        outcome: Some(RecordedOfferOutcome::Declined),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::conversation::UnservedReason;
    use frontdesk_core::ids::{AgentId, QueueId};
    use frontdesk_core::time::{Millis, Timestamp};

    fn sample_record() -> ConversationRecord {
        let at = |secs| Timestamp::ZERO + Millis::from_secs(secs);
        let (agent, queue) = (AgentId::from_uuid(uuid::Uuid::from_u128(7)), "tax");
        let queue: QueueId = queue.parse().expect("a slug");
        let assignment =
            AssignmentPeriod { agent, queue: queue.clone(), from: at(20), to: Some(at(80)) };
        let declined_offer = RecordedOffer {
            agent,
            queue: queue.clone(),
            at: at(5),
            outcome: Some(RecordedOfferOutcome::Declined),
        };
        let open = Episode {
            first_assigned: Some((at(20), agent)),
            assignments: vec![assignment],
            offers: vec![declined_offer],
            ..Episode::new(at(1), queue)
        };
        let full = EpisodeEnd::Unserved(UnservedReason::QueueFull);
        let ends = [EpisodeEnd::ByVisitor, EpisodeEnd::ByStaff, EpisodeEnd::VisitorLost, full]
            .map(|end| Some((at(90), end)));
        let ended = ends.map(|ended| Episode { ended, ..open.clone() });
        ConversationRecord {
            conversation: uuid::Uuid::from_u128(9).to_string().parse().expect("an id"),
            language: Arc::from("de"),
            tags: Vec::new(),
            episodes: ended.into_iter().chain([open]).collect(),
            channel: Arc::from("web"),
            routing_facts: RoutingFacts {
                page: Arc::from("https://shop.example/tax"),
                attributes: [(Arc::from("tier"), Arc::from("gold"))].into(),
                first_message: Arc::from("Hello"),
            },
        }
    }

    #[test]
    fn conversation_record_round_trips() {
        let sent = conversation_record_to_proto(&sample_record(), true, |_| true);
        assert_eq!(conversation_record_from_proto(&sent), Ok((sample_record(), true)));
        assert!(
            conversation_record_to_proto(&sample_record(), true, |_| false).episodes.is_empty()
        );
    }

    #[test]
    fn malformed_records_are_rejected() {
        let good = conversation_record_to_proto(&sample_record(), false, |_| true);
        let no_queue = |r: &mut v1::RecordedConversation| r.episodes[0].queue = "No!".into();
        let no_agent =
            |r: &mut v1::RecordedConversation| r.episodes[0].assignments[0].agent_id.clear();
        let no_begin = |r: &mut v1::RecordedConversation| r.episodes[0].began_at = None;
        for (corrupt, field) in [
            (&no_queue as &dyn Fn(&mut v1::RecordedConversation), "queue"),
            (&no_agent, "agent_id"),
            (&no_begin, "began_at"),
        ] {
            let mut bad = good.clone();
            corrupt(&mut bad);
            assert_eq!(
                conversation_record_from_proto(&bad),
                Err(ConvertError::InvalidField(field))
            );
        }
    }
}
