//! Requests begin in the same way on every channel, and courtesies begin none.

use super::fixtures::reception::{shop, sms, start_with, write};
use super::*;

#[test]
fn company_decides_the_route_and_the_priority_and_no_page_can_claim_one() {
    let mut site = shop();
    let when =
        serde_json::json!({ "company": ["acme"], "attributes": { "company.plan": ["gold"] } });
    site.routes[0].conditions = serde_json::from_value(when).unwrap();
    let fields = [("company.plan".into(), "gold".into())].into();
    let acme = CompanyFacts { name: "Acme".into(), priority_minutes: 60, fields };
    let mut claim = sms("first", "My parcel?");
    claim.start.as_mut().unwrap().attributes = acme.attributes_for_rules();

    let stranger = start_with(&site, claim);
    let mut member = start_with(
        &site,
        ReceivedMessage { company: Some(acme.into()), ..sms("first", "My parcel?") },
    );

    assert_ne!(stranger.conversation.summary().queue.as_str(), "support");
    assert_eq!(member.conversation.summary().queue.as_str(), "support");
    assert_eq!(member.conversation.summary().extra_priority_minutes, 60);
    assert_eq!(desk_site(site.clone()).find_condition_broken_by_rename("Acme", "Bolt"), Some("r"));

    write(&mut member, "I have left Acme. Where is my parcel?");
    assert_eq!(member.conversation.summary().extra_priority_minutes, 0);
}
