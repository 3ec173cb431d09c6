//! Tests that the queues are bounded, keep the order, and recover from every failure.

use super::*;
use crate::conformance::parse_gateway_id;
use QueueTestStep::*;
use proptest::prelude::*;

fn numbered_batch(n: u32) -> Bytes {
    Bytes::copy_from_slice(&n.to_be_bytes())
}

fn queues_with_one_batch(now: Instant) -> (GatewayQueues, NodeId) {
    let mut queues = GatewayQueues::default();
    queues.mark_connected();
    let gateway = parse_gateway_id("g1");
    assert_eq!(
        queues.queue_batch(&gateway, numbered_batch(0), now),
        (PublishOutcome::Accepted, true)
    );
    (queues, gateway)
}

fn queue_numbered(queues: &mut GatewayQueues, to: &str, n: u32, now: Instant) -> PublishOutcome {
    queues.queue_batch(&parse_gateway_id(to), numbered_batch(n), now).0
}

fn take_only_message(queues: &mut GatewayQueues, now: Instant) -> OutgoingMessage {
    let mut messages = queues.take_sendable_messages(now);
    assert_eq!(messages.len(), 1, "{messages:?}");
    messages.remove(0)
}

/// The queues after one batch was sent to `g1`.
fn queues_after_sending(outcome: SendOutcome, now: Instant) -> GatewayQueues {
    let (mut queues, _) = queues_with_one_batch(now);
    let outgoing = take_only_message(&mut queues, now);
    queues.record_outcome(&outgoing, outcome, now);
    queues
}

fn batches_message(batches: &[u32]) -> BusMessage {
    BusMessage::Batches(batches.iter().copied().map(numbered_batch).collect())
}

#[test]
fn batches_queued_while_sending_share_a_message() {
    let now = Instant::now();
    let (mut queues, gateway) = queues_with_one_batch(now);
    let first = take_only_message(&mut queues, now);
    for n in 1..4 {
        assert_eq!(
            queues.queue_batch(&gateway, numbered_batch(n), now),
            (PublishOutcome::Accepted, false)
        );
    }
    assert!(queues.take_sendable_messages(now).is_empty());
    queues.record_outcome(&first, SendOutcome::Received, now);
    assert_eq!(queues.take_dropped_count(), 0);
    assert_eq!(take_only_message(&mut queues, now).message, batches_message(&[1, 2, 3]));
}

#[test]
fn oversized_batch_is_sent_alone() {
    let now = Instant::now();
    let mut queues = GatewayQueues::default();
    let gateway = parse_gateway_id("g1");
    queues.mark_connected();
    for bytes in [MAX_MESSAGE_BYTES / 2, MAX_MESSAGE_BYTES / 2, 1, 2 * MAX_MESSAGE_BYTES] {
        queues.queue_batch(&gateway, Bytes::from(vec![0; bytes]), now);
    }

    let mut sizes = Vec::new();
    while let Some(outgoing) = queues.take_sendable_messages(now).pop() {
        let BusMessage::Batches(batches) = &outgoing.message else { panic!("unexpected probe") };
        sizes.push(batches.iter().map(Bytes::len).collect::<Vec<_>>());
        queues.record_outcome(&outgoing, SendOutcome::Received, now);
    }
    let half = MAX_MESSAGE_BYTES / 2;
    assert_eq!(sizes, [vec![half, half], vec![1], vec![2 * MAX_MESSAGE_BYTES]]);
}

#[test]
fn gateway_without_subscriber_is_retried_every_second() {
    let now = Instant::now();
    let mut queues = queues_after_sending(SendOutcome::NoSubscriber, now);
    assert_eq!(queues.take_dropped_count(), 1);
    assert_eq!(queue_numbered(&mut queues, "g1", 1, now), PublishOutcome::NoSubscriber);
    assert!(queues.take_sendable_messages(now).is_empty());
    let later = now + RETRY_INTERVAL;
    let retry = take_only_message(&mut queues, later);
    assert_eq!(retry.message, batches_message(&[]));
    assert_eq!(queue_numbered(&mut queues, "g1", 2, later), PublishOutcome::NoSubscriber);
    queues.record_outcome(&retry, SendOutcome::Received, later);
    assert_eq!(queue_numbered(&mut queues, "g1", 3, later), PublishOutcome::Accepted);
    assert_eq!(take_only_message(&mut queues, later).message, batches_message(&[3]));
}

#[test]
fn failed_send_affects_only_its_gateway() {
    let now = Instant::now();
    let mut queues = queues_after_sending(SendOutcome::Failed, now);
    assert_eq!(queue_numbered(&mut queues, "g1", 1, now), PublishOutcome::BusUnavailable);
    assert_eq!(queue_numbered(&mut queues, "g2", 1, now), PublishOutcome::Accepted);
}

#[test]
fn lost_connection_drops_batches() {
    let now = Instant::now();
    let (mut queues, gateway) = queues_with_one_batch(now);
    queues.take_sendable_messages(now);
    queues.queue_batch(&gateway, numbered_batch(1), now);
    queues.mark_disconnected();
    assert_eq!(queues.take_dropped_count(), 1);
    assert_eq!(
        queues.queue_batch(&gateway, numbered_batch(2), now),
        (PublishOutcome::BusUnavailable, false)
    );
    queues.mark_connected();
    assert_eq!(queue_numbered(&mut queues, "g1", 3, now), PublishOutcome::Accepted);
    assert_eq!(take_only_message(&mut queues, now).message, batches_message(&[3]));
}

#[test]
fn probe_is_sent_first_even_without_subscriber() {
    let now = Instant::now();
    let mut queues = queues_after_sending(SendOutcome::NoSubscriber, now);
    queues.queue_probe(&parse_gateway_id("g1"), 7, now);
    queues.queue_probe(&parse_gateway_id("g1"), 8, now);
    let probe = take_only_message(&mut queues, now);
    assert_eq!(probe.message, BusMessage::Probe(8));
    queues.record_outcome(&probe, SendOutcome::Received, now);
    assert_eq!(queue_numbered(&mut queues, "g1", 1, now), PublishOutcome::Accepted);
}

#[test]
fn unused_gateway_is_forgotten() {
    let now = Instant::now();
    let mut queues = queues_after_sending(SendOutcome::NoSubscriber, now);
    queues.forget_unused_gateways(now + FORGET_AFTER / 2);
    assert_eq!(queues.queues.len(), 1);
    queues.forget_unused_gateways(now + FORGET_AFTER);
    assert!(queues.queues.is_empty());
}

#[test]
fn waiting_batches_and_bytes_are_bounded() {
    let now = Instant::now();
    let (mut queues, _) = queues_with_one_batch(now);
    for n in 1..MAX_WAITING_BATCHES {
        let to = parse_gateway_id(if n % 2 == 0 { "g1" } else { "g2" });
        assert_eq!(queues.queue_batch(&to, Bytes::new(), now).0, PublishOutcome::Accepted);
    }
    assert_eq!(queue_numbered(&mut queues, "g2", 1, now), PublishOutcome::QueueFull);
    let mut queues = GatewayQueues::default();
    queues.mark_connected();
    let large = Bytes::from(vec![0; MAX_WAITING_BYTES]);
    assert_eq!(queues.queue_batch(&parse_gateway_id("g1"), large, now).0, PublishOutcome::Accepted);
    assert_eq!(queue_numbered(&mut queues, "g2", 1, now), PublishOutcome::QueueFull);
}

#[test]
fn rejected_batch_drops_older_waiting_batches() {
    let now = Instant::now();
    let (mut queues, gateway) = queues_with_one_batch(now);
    let too_large = Bytes::from(vec![0; MAX_WAITING_BYTES]);
    assert_eq!(queues.queue_batch(&gateway, too_large, now).0, PublishOutcome::QueueFull);
    assert_eq!(queue_numbered(&mut queues, "g1", 2, now), PublishOutcome::Accepted);
    assert_eq!(take_only_message(&mut queues, now).message, batches_message(&[2]));
}

#[derive(Debug, Clone)]
enum QueueTestStep {
    Publish,
    Probe,
    SendMessages,
    RecordOutcome(SendOutcome),
    Connect,
    Disconnect,
    WaitForRetry,
}

fn any_step() -> impl Strategy<Value = QueueTestStep> {
    prop_oneof![
        6 => Just(Publish),
        1 => Just(Probe),
        4 => Just(SendMessages),
        4 => Just(RecordOutcome(SendOutcome::Received)),
        1 => Just(RecordOutcome(SendOutcome::NoSubscriber)),
        1 => Just(RecordOutcome(SendOutcome::Failed)),
        1 => Just(Connect),
        1 => Just(Disconnect),
        1 => Just(WaitForRetry),
    ]
}

/// One gateway, as its subscription sees it.
#[derive(Default)]
struct CheckedSubscriber {
    published: u32,
    expected: u32,
}

impl CheckedSubscriber {
    fn receive_message(&mut self, message: &BusMessage) {
        let BusMessage::Batches(batches) = message else { return };
        for bytes in batches {
            let n = u32::from_be_bytes(bytes[..].try_into().unwrap());
            assert!(n >= self.expected, "batch {n} is late or repeated");
            self.expected = n + 1;
        }
    }
}

fn check_steps(steps: Vec<QueueTestStep>) {
    let mut queues = GatewayQueues::default();
    let gateway = parse_gateway_id("g1");
    let mut now = Instant::now();
    let mut receiver = CheckedSubscriber::default();
    let mut sending = Vec::new();
    // After a working connection at the end, the last batch must have arrived.
    let recovery = [Disconnect, Connect, Publish, SendMessages];
    for step in steps.into_iter().chain(recovery) {
        match step {
            Publish => {
                queues.queue_batch(&gateway, numbered_batch(receiver.published), now);
                receiver.published += 1;
            }
            Probe => queues.queue_probe(&gateway, 1, now),
            SendMessages if queues.is_connected() => {
                sending.extend(queues.take_sendable_messages(now))
            }
            RecordOutcome(outcome) => {
                if let Some(outgoing) = sending.pop() {
                    if outcome == SendOutcome::Received {
                        receiver.receive_message(&outgoing.message);
                    }
                    queues.record_outcome(&outgoing, outcome, now);
                }
            }
            Connect => queues.mark_connected(),
            Disconnect => {
                queues.mark_disconnected();
                sending.clear();
            }
            WaitForRetry => now += RETRY_INTERVAL,
            SendMessages => {}
        }
        assert!(sending.len() <= 1, "two messages to one gateway are in flight");
    }

    while let Some(outgoing) = sending.pop() {
        receiver.receive_message(&outgoing.message);
        queues.record_outcome(&outgoing, SendOutcome::Received, now);
        sending.extend(queues.take_sendable_messages(now));
    }
    assert_eq!(receiver.expected, receiver.published, "the last batch did not arrive");
    assert_eq!((queues.waiting_batches, queues.waiting_bytes), (0, 0));
}

proptest! {
    #[test]
    fn batches_keep_their_order_through_failures(steps in prop::collection::vec(any_step(), 0..60)) {
        check_steps(steps);
    }
}
