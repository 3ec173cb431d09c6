//! Decides who gets a copy of an answer. As in a mail program, the staff chooses again after each
//! incoming mail. A forged mail can therefore add no reader by its `Cc`.

use crate::conversation::email_facts::CC;
use crate::conversation::{Activity, Event, EventBody};
use crate::email_address::EmailAddress;
use crate::ids::ClientMsgId;

const ACTIVITY_KIND: &str = "email_copies";
pub const MAX_COPIES: usize = 20;

pub fn join_addresses<'a>(addresses: impl IntoIterator<Item = &'a EmailAddress>) -> String {
    Vec::from_iter(addresses.into_iter().map(EmailAddress::as_str)).join(" ")
}

pub fn split_addresses(text: &str) -> Vec<EmailAddress> {
    text.split(' ').flat_map(str::parse).collect()
}

pub fn email_copies_activity(id: ClientMsgId, given: &[String]) -> Result<Activity, &'static str> {
    let addresses: Vec<EmailAddress> = given.iter().flat_map(|text| text.trim().parse()).collect();
    if addresses.len() < given.len() || given.len() > MAX_COPIES {
        return Err("must be at most 20 e-mail addresses");
    }
    let list = join_addresses(&addresses);
    Ok(Activity::for_staff(id, ACTIVITY_KIND, &[(CC, &list)], &format!("Cc: {list}")))
}

pub fn is_choice_of_copies(event: &Event) -> bool {
    matches!(&event.body, EventBody::Activity(choice) if &*choice.kind == ACTIVITY_KIND)
}

/// For the answer that follows `events`. A colleague needs the choice too, because a forger can
/// put an own address in Cc and then reply from it.
pub fn recipients_of_copy(events: &[Event]) -> Vec<EmailAddress> {
    let latest = events.iter().rev().find_map(|event| match &event.body {
        EventBody::Activity(choice) if is_choice_of_copies(event) => Some(choice.value(CC)),
        EventBody::Message { origin: Some(_), .. } => Some(""),
        _ => None,
    });
    split_addresses(latest.unwrap_or_default())
}

/// Whether an incoming mail or the staff has put this address in Cc.
pub fn was_in_copy(events: &[Event], address: &EmailAddress) -> bool {
    let lists = events.iter().map(|event| match &event.body {
        EventBody::Activity(activity) => activity.value(CC),
        body => body.origin_fact(CC),
    });
    lists.flat_map(|list| list.split(' ')).any(|listed| listed == address.as_str())
}
