//! Converts participant records to and from the protocol between workers and the coordinator.

use super::{
    MessageNumberSet, MessageSeqChecksum, ParticipantRecord, ReceivedMessages, SentMessages,
};
use crate::message_payload::{ChatSide, MessageSender};
use crate::worker_protocol;

fn decode_message_sender(code: u32) -> MessageSender {
    let side = if code & 1 == 1 { ChatSide::Agent } else { ChatSide::Visitor };
    // The assignment number was encoded from 16 bits.
    MessageSender { side, assignment_number: (code >> 1) as u16 }
}

impl From<&MessageNumberSet> for worker_protocol::MessageNumberRanges {
    fn from(numbers: &MessageNumberSet) -> Self {
        let bounds = numbers.ranges.iter().flat_map(|(first, last)| [*first, *last]).collect();
        Self { bounds, numbers_in_forgotten_gaps: numbers.numbers_in_forgotten_gaps }
    }
}

impl From<worker_protocol::MessageNumberRanges> for MessageNumberSet {
    fn from(ranges: worker_protocol::MessageNumberRanges) -> Self {
        let pairs = ranges.bounds.chunks_exact(2).map(|pair| (pair[0], pair[1]));
        // Invalid ranges cannot come from our workers and are ignored.
        let pairs = pairs.filter(|(first, last)| first <= last);
        let lengths = pairs.clone().map(|(first, last)| (last - first).saturating_add(1));
        let count = lengths.fold(0, u32::saturating_add);
        Self {
            ranges: pairs.collect(),
            count,
            numbers_in_forgotten_gaps: ranges.numbers_in_forgotten_gaps,
        }
    }
}

impl From<ParticipantRecord> for worker_protocol::ParticipantRecord {
    fn from(record: ParticipantRecord) -> Self {
        let sent_messages =
            record.sent_messages.iter().map(|(sender, sent)| worker_protocol::SentMessages {
                sender: sender.to_code(),
                last_number: sent.last_number,
                acknowledged_numbers: Some((&sent.acknowledged_numbers).into()),
                seq_checksum: sent.seq_checksum.0,
                resent_numbers: sent.resent_numbers.iter().copied().collect(),
            });
        let received = record.received_messages.iter().map(|(sender, received)| {
            worker_protocol::ReceivedMessages {
                sender: sender.to_code(),
                numbers: Some((&received.numbers).into()),
                late_numbers: received.late_numbers.clone(),
                unlisted_late_count: received.unlisted_late_count,
            }
        });
        Self {
            conversation_number: record.conversation_number,
            sent_messages: sent_messages.collect(),
            received_messages: received.collect(),
            conversation_id: record.conversation_id,
            covers_whole_conversation: record.covers_whole_conversation,
            participant_role: record.participant_role,
        }
    }
}

impl From<worker_protocol::ParticipantRecord> for ParticipantRecord {
    fn from(record: worker_protocol::ParticipantRecord) -> Self {
        let sent_messages = record.sent_messages.into_iter().map(|sent_messages| {
            let sent = SentMessages {
                last_number: sent_messages.last_number,
                acknowledged_numbers: sent_messages.acknowledged_numbers.unwrap_or_default().into(),
                seq_checksum: MessageSeqChecksum(sent_messages.seq_checksum),
                resent_numbers: sent_messages.resent_numbers.into_iter().collect(),
            };
            (decode_message_sender(sent_messages.sender), sent)
        });
        let received = record.received_messages.into_iter().map(|received| {
            let messages = ReceivedMessages {
                numbers: received.numbers.unwrap_or_default().into(),
                late_numbers: received.late_numbers,
                unlisted_late_count: received.unlisted_late_count,
            };
            (decode_message_sender(received.sender), messages)
        });
        Self {
            conversation_number: record.conversation_number,
            sent_messages: sent_messages.collect(),
            received_messages: received.collect(),
            conversation_id: record.conversation_id,
            covers_whole_conversation: record.covers_whole_conversation,
            participant_role: record.participant_role,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_number_ranges_are_ignored() {
        let count = |bounds: &[u32]| {
            MessageNumberSet::from(worker_protocol::MessageNumberRanges {
                bounds: bounds.to_vec(),
                numbers_in_forgotten_gaps: 0,
            })
            .count
        };
        assert_eq!(count(&[1, 3, 5, 5, 9]), 4);
        assert_eq!(count(&[5, 1]), 0);
        assert_eq!(count(&[0, u32::MAX, 1, u32::MAX]), u32::MAX);
    }

    #[test]
    fn participant_record_survives_protocol_conversion() {
        let mut sent = SentMessages { last_number: 9, ..SentMessages::default() };
        [1, 2, 3, 7, 8].into_iter().for_each(|n| sent.record_acknowledgement(n, Some(n + 1)));
        sent.resent_numbers.insert(7);
        let mut received = ReceivedMessages {
            late_numbers: vec![2],
            unlisted_late_count: 4,
            ..ReceivedMessages::default()
        };
        [1, 3, 2, 9].into_iter().for_each(|n| _ = received.numbers.insert(n));
        let record = ParticipantRecord {
            conversation_number: 5,
            conversation_id: "id".into(),
            participant_role: "agent".into(),
            covers_whole_conversation: true,
            sent_messages: [(MessageSender::nth_assigned_agent(2), sent)].into(),
            received_messages: [(MessageSender::VISITOR, received)].into(),
        };
        assert_eq!(
            ParticipantRecord::from(worker_protocol::ParticipantRecord::from(record.clone())),
            record
        );
    }
}
