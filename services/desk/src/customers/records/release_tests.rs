//! Tests that the owners of an address that has changed hands stay two customers.

use super::lookup::MAX_CHECKED_CONVERSATIONS;
use crate::shared::store::TestDeskStore;
use crate::shared::test_api::TestApi;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, SenderCheck, Verification};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{customer_visitor_id, email_visitor_id};
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_proto::v1;
use frontdesk_store::conformance::sample_data::site_id;
use serde_json::{from_value, json};
use uuid::Uuid;

const OLD: &str = "office@shop.example";
const NEW: &str = "ben@shop.example";

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; old_evidence_takes_no_address_back);

fn facts_of_chat(account: &str, email: &str, millis: u64) -> CustomerFacts {
    let visitor = customer_visitor_id(&site_id("one"), account);
    let claim = ClaimedAddress::email(email);
    CustomerFacts {
        conversation: Some(ConversationId::from_uuid(Uuid::now_v7())),
        external_id: account.into(),
        addresses: vec![CustomerAddress::from_stored_verification(claim, Some(Verification::Jwt))],
        ..CustomerFacts::nothing_about(visitor, Timestamp::from_millis(millis))
    }
}

async fn old_evidence_takes_no_address_back(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let store: &DeskDatabase = desk;
    let site = site_id("one");
    let learn = async |facts| store.learn_customer_facts(&site, &facts).await.unwrap().unwrap();
    let first_owner = email_visitor_id(&site, OLD);
    learn(facts_of_chat("ben", OLD, 1)).await;

    let ben = learn(facts_of_chat("ben", NEW, 2)).await;

    assert_eq!(Vec::from_iter(ben.addresses.iter().map(CustomerAddress::as_str)), [NEW]);
    let derived_id = ConversationId::from_uuid(first_owner.as_uuid());
    let split = CustomerFacts { conversation: Some(derived_id), ..facts_of_chat("ben", OLD, 3) };
    let late_email = CustomerFacts { visitor: first_owner, ..facts_of_chat("", OLD, 3) };
    for old in [facts_of_chat("ben", OLD, 1), split, late_email] {
        assert_eq!(learn(old).await, ben);
    }

    let ada = learn(facts_of_chat("ada", OLD, 4)).await;
    store.erase_customer(&site, &ben).await.unwrap();
    assert!(ada.visitors.is_disjoint(&ben.visitors));
    assert!(ada.visitors.contains(&store.find_current_owner(&site, first_owner).await.unwrap()));
}

#[tokio::test]
async fn staff_releases_an_address_for_its_next_owner() {
    let api = TestApi::start().await;
    let earlier = api.chats.receive_email(OLD, SenderCheck::Verified, "general");
    let customer_id = format!("email={OLD}");
    let addresses = json!([{ "address": OLD, "verified": true }]);
    let mut release = json!({ "customerId": customer_id, "removeAddresses": addresses });
    release["releaseRemovedAddresses"] = true.into();
    let release: v1::UpdateCustomerRequest = from_value(release).unwrap();
    let next: v1::CreateCustomerRequest = from_value(json!({ "addresses": addresses })).unwrap();

    let ben = api.call(release).await.unwrap();
    let ada = api.call(next).await.unwrap();

    let earlier = api.chats.role.summary(earlier);
    assert_eq!(earlier.email_address, None);
    for (customer_id, expected) in [(earlier.visitor.id.to_string(), ben), (customer_id, ada)] {
        assert_eq!(api.call(v1::GetCustomerRequest { customer_id }).await, Ok(expected));
    }
}

#[tokio::test]
async fn removal_and_release_reach_the_oldest_conversation_too() {
    for is_release in [false, true] {
        let api = TestApi::start().await;
        let mut ids = Vec::new();
        for _ in 0..=MAX_CHECKED_CONVERSATIONS {
            ids.push(api.chats.receive_email(OLD, SenderCheck::Verified, "general"));
        }
        let request = json!({
            "customerId": format!("email={OLD}"),
            "removeAddresses": [{ "address": OLD, "verified": true }],
            "releaseRemovedAddresses": is_release,
        });

        api.call(from_value::<v1::UpdateCustomerRequest>(request).unwrap()).await.unwrap();

        ids.retain(|id| api.chats.role.summary(*id).email_address.is_some());
        assert_eq!(ids, []);
    }
}
