//! Tests who may change a call, and why it ends.

use super::VoiceCallEndReason::*;
use super::*;
use uuid::Uuid;

fn at(seconds: u64) -> Timestamp {
    Timestamp::from_millis(seconds * 1_000)
}

fn report(device: &str) -> VoiceCallReport<'_> {
    VoiceCallReport { is_agent: device == "agent", device, ..VoiceCallReport::default() }
}

fn call_after(reports: &[VoiceCallReport<'_>]) -> VoiceCallState {
    let id = ConversationId::from_uuid(Uuid::nil());
    let agent = AgentId::from_uuid(Uuid::nil());
    let agent = (agent, TokenOrigin::default());
    let mut call =
        VoiceCallState::new("shop".parse().unwrap(), id, agent, Default::default(), at(0));
    reports.iter().for_each(|report| call.apply_report(*report, Reachability::ALWAYS, at(0)));
    call
}

#[test]
fn only_the_first_device_has_the_call() {
    let hang_up = |device| VoiceCallReport { end_reason: Some(HungUp), ..report(device) };
    for (reports, reason) in [
        (vec![hang_up("agent"), hang_up("phone")], Some(Cancelled)),
        (vec![report("agent"), hang_up("")], Some(Declined)),
        (vec![report("agent"), report(""), report("phone"), hang_up("phone")], Some(HungUp)),
        (vec![report("agent"), report("phone"), hang_up("laptop"), hang_up("")], None),
    ] {
        assert_eq!(call_after(&reports).end.map(|end| end.0), reason);
    }
}

#[test]
fn every_call_ends_in_time_and_forgets_its_addresses() {
    let connected =
        |device| VoiceCallReport { is_connected: true, description: "v=0", ..report(device) };
    let steps = [report("agent"), report("phone"), connected("agent"), connected("phone")];
    for (step_count, remaining_device, reason, seconds) in [
        (1, "agent", Unanswered, 600),
        (1, "", ConnectionLost, 90),
        (3, "agent", NoConnection, 90),
        (4, "phone", TooLong, 14_400),
        (4, "laptop", ConnectionLost, 90),
    ] {
        let mut call = call_after(&steps[..step_count]);
        for minute in 1..300 {
            call.apply_report(report(remaining_device), Reachability::ALWAYS, at(minute * 60));
            call.end_if_overdue(Reachability::ALWAYS, at(minute * 60));
        }
        assert_eq!(call.end, Some((reason, at(seconds))));
        assert_eq!(call.agent.description + &call.customer.description, "");
    }
}
