//! The script of one conversation: who sends which message when.

use crate::message_payload::ChatSide;
use crate::random::ReproducibleRandom;
use crate::scenario::{ConversationSettings, MessagePace};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScriptedMessage {
    pub side: ChatSide,
    /// Time since the side started to send.
    pub send_at: Duration,
    /// Length of the text in bytes.
    pub text_bytes: u32,
    pub has_attachment: bool,
    /// "Typing" is shown before the message.
    pub shows_typing: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScriptedEnding {
    pub resolved_by: ChatSide,
    /// Time since the side started to send.
    pub resolve_at: Duration,
    /// The visitor's rating, 1–5.
    pub rating: Option<u32>,
}

/// The visitor's first message is sent with the start of the conversation and is not in `messages`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConversationScript {
    /// Length of the visitor's first message in bytes.
    pub first_message_bytes: u32,
    /// All other messages, ordered by time.
    pub messages: Vec<ScriptedMessage>,
    /// Return the conversation to its queue after this many messages.
    pub transfer_after_messages: Option<usize>,
    /// `None`: the conversation lasts until the end of the run.
    pub ending: Option<ScriptedEnding>,
}

impl ConversationScript {
    pub(super) fn generate_script(
        settings: &ConversationSettings,
        mut random: ReproducibleRandom,
    ) -> Self {
        let first_message_bytes = draw_message_length(settings, &mut random);
        let MessagePace::Scripted { messages, think_seconds } = settings.pace else {
            return Self {
                first_message_bytes,
                messages: Vec::new(),
                transfer_after_messages: None,
                ending: None,
            };
        };

        let count = (messages.draw_value(&mut random).round() as usize).max(1) - 1;
        let mut elapsed = Duration::ZERO;
        let mut advance_time = |random: &mut ReproducibleRandom| {
            elapsed += Duration::from_secs_f64(think_seconds.draw_value(random));
            elapsed
        };

        let mut side = ChatSide::Agent;
        let mut scripted_messages = Vec::with_capacity(count);
        for _ in 0..count {
            scripted_messages.push(ScriptedMessage {
                side,
                send_at: advance_time(&mut random),
                text_bytes: draw_message_length(settings, &mut random),
                has_attachment: random.draw_bool(settings.attachment_share),
                shows_typing: random.draw_bool(settings.typing_share),
            });
            // Usually the sides alternate; sometimes one sends twice in a row.
            if !random.draw_bool(0.15) {
                side = side.opposite_side();
            }
        }

        let is_transferred = random.draw_bool(settings.transfer_share) && count >= 2;
        let resolved_by = if random.draw_bool(settings.resolved_by_visitor_share) {
            ChatSide::Visitor
        } else {
            ChatSide::Agent
        };

        let is_rated = random.draw_bool(settings.rating_share);
        let rating = is_rated.then(|| 5 - (random.draw_exponential() as u32).min(4));
        let ending =
            Some(ScriptedEnding { resolved_by, resolve_at: advance_time(&mut random), rating });
        Self {
            first_message_bytes,
            messages: scripted_messages,
            transfer_after_messages: is_transferred.then_some(count / 2),
            ending,
        }
    }

    /// Leaves out this share of the conversation's time, with its messages.
    pub(super) fn skip_beginning(&mut self, share: f64) {
        let Some(ending) = &mut self.ending else { return };
        let skipped_time = ending.resolve_at.mul_f64(share);
        let skipped_count = self.messages.partition_point(|message| message.send_at < skipped_time);

        ending.resolve_at = ending.resolve_at.saturating_sub(skipped_time);
        self.messages.drain(..skipped_count);
        for message in &mut self.messages {
            message.send_at -= skipped_time;
        }
        let transfer = self.transfer_after_messages.filter(|after| *after > skipped_count);
        self.transfer_after_messages = transfer.map(|after| after - skipped_count);
    }
}

fn draw_message_length(settings: &ConversationSettings, random: &mut ReproducibleRandom) -> u32 {
    settings.message_bytes.draw_value(random).round() as u32
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::ValueDistribution;
    use proptest::prelude::*;

    fn sample_script(seed: u64, number: u32) -> ConversationScript {
        let settings = ConversationSettings {
            pace: MessagePace::Scripted {
                messages: ValueDistribution::LogNormal { median: 6.0, sigma: 0.6, max: 40.0 },
                think_seconds: ValueDistribution::LogNormal { median: 5.0, sigma: 0.8, max: 60.0 },
            },
            message_bytes: ValueDistribution::RealMessageBytes,
            first_reply_after: Duration::from_secs(1),
            typing_share: 0.5,
            read_receipt_share: 0.5,
            attachment_share: 0.1,
            transfer_share: 0.2,
            resolved_by_visitor_share: 0.4,
            rating_share: 0.5,
        };
        let random = ReproducibleRandom::for_purpose(seed, "script", number);
        ConversationScript::generate_script(&settings, random)
    }

    proptest! {
        #[test]
        fn messages_are_sorted_and_depend_only_on_the_seed(seed: u64, n: u32) {
            let script = sample_script(seed, n);
            prop_assert_eq!(&script, &sample_script(seed, n));
            prop_assert!(script.messages.is_sorted_by_key(|message| message.send_at));
            prop_assert!(script.messages.len() < 40);
            let ending = script.ending.unwrap();
            prop_assert!(script.messages.iter().all(|message| message.send_at <= ending.resolve_at));
            prop_assert!(ending.rating.is_none_or(|r| (1..=5).contains(&r)));
            prop_assert!(script.transfer_after_messages.is_none_or(|after| after < script.messages.len()));
        }
    }

    #[test]
    fn many_scripts_keep_the_configured_shares() {
        let scripts: Vec<_> = (0..4_000).map(|n| sample_script(1, n)).collect();
        let share_of_scripts = |condition: &dyn Fn(&ConversationScript) -> bool| {
            scripts.iter().filter(|s| condition(s)).count() as f64 / scripts.len() as f64
        };
        let is_close = |value: f64, wanted: f64| (value - wanted).abs() < 0.04;
        assert!(is_close(
            share_of_scripts(&|s| s.ending.unwrap().resolved_by == ChatSide::Visitor),
            0.4
        ));
        assert!(is_close(share_of_scripts(&|s| s.ending.unwrap().rating.is_some()), 0.5));
        assert!(is_close(share_of_scripts(&|s| s.transfer_after_messages.is_some()), 0.2));

        let all_messages = || scripts.iter().flat_map(|s| &s.messages);
        let typing_share = all_messages().filter(|l| l.shows_typing).count() as f64
            / all_messages().count() as f64;
        assert!(is_close(typing_share, 0.5), "{typing_share}");
    }
}
