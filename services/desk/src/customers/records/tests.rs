//! Tests how records are edited, joined and found.

use super::*;
use crate::shared::store::TestDeskStore;
use crate::shared::test_api::TestApi;
use crate::tests::demo_site_id;
use frontdesk_core::addresses::ClaimedAddress;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{customer_visitor_id, email_visitor_id};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::conformance::sample_data::site_id;
use serde_json::{Value, from_value, json};
use uuid::Uuid;

const ADA: &str = "ada@shop.example";

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; only_proof_joins_records);

fn facts_with_address(visitor: VisitorId, name: &str, is_verified: bool) -> CustomerFacts {
    let name = name.into();
    let addresses = vec![edits::address_from_staff(ClaimedAddress::email(ADA), is_verified)];
    let conversation = Some(ConversationId::from_uuid(visitor.as_uuid()));
    let nothing = CustomerFacts::nothing_about(visitor, Timestamp::ZERO);
    CustomerFacts { name, addresses, conversation, ..nothing }
}

async fn only_proof_joins_records(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let store: &DeskDatabase = desk;
    let site = site_id("one");
    let learn = async |facts| store.learn_customer_facts(&site, &facts).await.unwrap();
    let signed_in = |id: &str| CustomerFacts {
        external_id: id.into(),
        ..facts_with_address(customer_visitor_id(&site, id), "Ada Núñez", true)
    };
    let sender = facts_with_address(email_visitor_id(&site, ADA), "", true);
    let claim = facts_with_address(VisitorId::from_uuid(Uuid::now_v7()), "", false);
    let (eve, ..) = tokio::join!(learn(claim), learn(sender.clone()), learn(signed_in("7")));
    let eve = eve.unwrap();
    let ada = learn(sender.clone()).await.unwrap();
    assert_eq!(
        (&*ada.external_id, ada.display_name(), eve.display_name()),
        ("7", "Ada Núñez", ADA)
    );
    assert_eq!(learn(signed_in("8")).await.unwrap().addresses[0].verified(), None);

    for (query, count) in [("", 3), (ADA, 3), ("nu AD", 2), ("ada 7", 1), ("7 8", 0), ("?", 0)] {
        let find =
            async |site, before| store.list_customers(&site, query, before, 9).await.unwrap();
        assert_eq!(find(site.clone(), None).await.len(), count, "{query}");
        assert_eq!(find(site.clone(), Some(eve.id)).await.len(), count.min(2), "{query}");
        assert_eq!(find(site_id("two"), None).await, []);
    }
    store.forbid_learning_from(&site, sender.conversation.as_slice()).await.unwrap();
    store.erase_customer(&site, &ada).await.unwrap();
    assert_eq!(learn(sender).await, None);
    store.mark_customer_active(&site, eve.id, Timestamp::from_millis(1)).await.unwrap();
    assert_eq!(store.list_idle_customers(&site, Timestamp::ZERO).await.unwrap().len(), 1);
}

async fn upsert(api: &TestApi, external_id: &str, fields: Value) -> Result<v1::Customer, ApiError> {
    let customer_id = format!("external_id={external_id}");
    let fields = from_value(fields).unwrap();
    api.call(v1::UpdateCustomerRequest { customer_id, allow_missing: true, ..fields }).await
}

#[tokio::test]
async fn update_changes_only_its_fields_and_outlasts_a_replay() {
    let api = TestApi::start().await;
    let site = demo_site_id();
    let learn = async |visitor| {
        let facts = facts_with_address(visitor, "Typed", true);
        api.desk.store.learn_customer_facts(&site, &facts).await.unwrap()
    };
    learn(email_visitor_id(&site, ADA)).await;
    let address = json!([{ "address": "Ada@shop.example", "verified": true }]);
    let attributes = json!({ "orders": { "number": 0 }, "plan": { "text": "gold" } });
    let fields = json!({ "addAddresses": address, "attributes": attributes, "phone": "110" });
    assert_eq!(upsert(&api, "7", fields.clone()).await.unwrap().name, "Typed");
    assert!(matches!(upsert(&api, "8", fields.clone()).await, Err(ApiError::InvalidState(_))));

    let edit = json!({ "name": "", "removeAddresses": address, "attributes": { "plan": {} } });
    let edited = upsert(&api, "7", edit).await.unwrap();
    assert_eq!((&*edited.display_name, edited.attributes.len()), ("110", 1));
    learn(customer_visitor_id(&site, "7")).await;
    assert_eq!(upsert(&api, "7", json!({})).await, Ok(edited));
    assert!(upsert(&api, "8", fields).await.is_ok(), "the address is free again");
    for bad in [json!({ "name": "x".repeat(81) }), json!({ "addAddresses": [{ "address": "x" }] })]
    {
        assert!(matches!(upsert(&api, "7", bad).await, Err(ApiError::InvalidFields(_))));
    }
    let mut list = v1::ListCustomersRequest { page_size: 1, ..Default::default() };
    list.page_token = api.call(list.clone()).await.unwrap().next_page_token;
    assert_eq!(api.call(list.clone()).await.unwrap().next_page_token, "");
    api.call(v1::ListCustomersRequest { query: "110".into(), ..list }).await.unwrap_err();
}

#[tokio::test]
async fn merges_in_a_circle_leave_one_record_and_an_erasure_rejects_them() {
    let api = TestApi::start().await;
    let site = demo_site_id();
    let create = async |note: &str| {
        let request_id = note.into();
        let note = note.into();
        let request = v1::CreateCustomerRequest { note, request_id, ..Default::default() };
        api.call(request).await.unwrap().customer_id
    };
    let merge = |kept: &str, other: &str| {
        let customer_id = kept.into();
        let other_customer_id = other.into();
        api.call(v1::MergeCustomerRequest { customer_id, other_customer_id })
    };
    let (a, b, c, repeated) = tokio::join!(create("a"), create("b"), create("c"), create("a"));
    assert_eq!(a, repeated);
    tokio::try_join!(merge(&a, &b), merge(&b, &a), merge(&b, &c), merge(&c, &a)).unwrap();
    let all = api.desk.store.list_customers(&site, "", None, 9).await.unwrap();
    let mut notes = Vec::from_iter(all[0].note.split_whitespace());
    notes.sort_unstable();
    assert_eq!((all.len(), notes), (1, vec!["a", "b", "c"]));

    let mut marked = CustomerRecord { is_being_erased: true, ..all[0].clone() };
    api.desk.store.replace_customers(&site, &all, &mut marked, Timestamp::ZERO).await.unwrap();
    let d = create("d").await;
    let rejection = Err(ApiError::InvalidState("the customer is being erased".into()));
    assert_eq!((&merge(&a, &d).await, &merge(&d, &a).await), (&rejection, &rejection));
}
