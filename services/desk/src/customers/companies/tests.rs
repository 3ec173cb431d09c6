//! Tests who is a member, and how companies are edited.

use super::*;
use crate::shared::store::TestDeskStore;
use crate::shared::test_api::TestApi;
use crate::shared::test_chats::TestChats;
use frontdesk_core::addresses::{CustomerAddress, SenderCheck};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::inbox::{InboxRow, ListIndex, ListTerm};
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_desk_core::reports::statistics::{Dimension, StatisticsTable};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_store::conformance::sample_data::site_id;
use serde_json::{Value, from_value};
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; only_a_verified_domain_makes_a_member);

async fn only_a_verified_domain_makes_a_member(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let site = site_id("one");
    let chats = TestChats::new();
    let mut rows = Vec::new();
    for (channel, address, check) in [
        ("email", "ada@acme.example", SenderCheck::Verified),
        ("email", "claimed@acme.example", SenderCheck::Claimed),
        ("email", "relayed@acme.example", SenderCheck::Relayed),
        ("email", "eve@notacme.example", SenderCheck::Verified),
        ("forum", "eve@acme.example", SenderCheck::Verified),
    ] {
        let visitor = VisitorId::from_uuid(Uuid::now_v7());
        let mut facts = CustomerFacts::nothing_about(visitor, Timestamp::ZERO);
        facts.addresses.push(CustomerAddress::of_sender(channel, address, check));
        desk.learn_customer_facts(&site, &facts).await.unwrap();
        let summary = chats.role.summary(chats.start_conversation(visitor, ""));
        rows.push(InboxRow::of_summary(&summary, Timestamp::ZERO));
    }
    desk.write_inbox_rows(&site, &rows, Timestamp::ZERO).await.unwrap();

    let id = CompanyId::from_uuid(Uuid::now_v7());
    let domains = vec!["acme.example".into()];
    let acme = CompanyRecord { name: "Acme".into(), domains, ..CompanyRecord::new(id) };
    assert!(desk.save_company(&site, &acme).await.unwrap());
    assert!(!desk.save_company(&site, &acme).await.unwrap());

    assert_eq!(desk.list_company_members(&site, id, None, 9).await.unwrap().len(), 1);
    assert!(desk.list_company_visitors(&site, id).await.unwrap().contains(&rows[0].visitor));
    for query in ["ACME.ex", "Äc-me"] {
        assert_eq!(desk.list_companies(&site, query, "", 9).await.unwrap().len(), 1, "{query}");
    }
    assert_eq!(desk.find_company(&site_id("two"), id).await, Ok(None));

    let ids = Vec::from_iter(rows.iter().map(|row| row.conversation));
    let tables = [StatisticsTable::new(vec![Dimension::Company])];
    let names = desk.find_companies_for_report(&site, &tables, &ids).await.unwrap();
    assert_eq!(Vec::from_iter(names), [(ids[0], acme.name)]);

    let changes = desk.read_list_changes(&site, ListIndex::new(9).next_cursor(true)).await.unwrap();
    let mut cursor = ListIndex::new(9).next_cursor(false);
    cursor.changed_after = Some(changes.changed_until);
    desk.touch_inbox_rows(&site, &[rows[0].visitor, rows[1].visitor]).await.unwrap();
    assert_eq!(desk.read_list_changes(&site, cursor).await.unwrap().rows.len(), 2);
    for (conversation, row) in changes.slice.unwrap().rows {
        assert_eq!(row.terms.contains(&ListTerm::of_company(id)), conversation == ids[0]);
    }
}

async fn create(api: &TestApi, company: Value) -> Result<String, ApiError> {
    let request: v1::CreateCompanyRequest = from_value(company).unwrap();
    Ok(api.call(request).await?.company_id)
}

#[tokio::test]
async fn choice_of_the_staff_comes_before_the_domain() {
    let api = TestApi::start().await;
    let acme = create(&api, json!({ "name": "Acme", "domains": ["acme.example"] })).await.unwrap();
    create(&api, json!({ "name": "Bolt", "externalId": "7" })).await.unwrap();
    api.chats.receive_email("ada@acme.example", SenderCheck::Verified, "general");

    for (choice, expected) in [("external_id=7", "Bolt"), ("none", ""), ("", "Acme")] {
        let edit = json!({ "customerId": "email=ada@acme.example", "companyId": choice });
        let ada = api.call(from_value::<v1::UpdateCustomerRequest>(edit).unwrap()).await.unwrap();

        let list = v1::ListCompanyMembersRequest { company_id: acme.clone(), ..Default::default() };
        assert_eq!(ada.company.unwrap_or_default().name, expected);
        assert_eq!(api.call(list).await.unwrap().customers.len(), usize::from(expected == "Acme"));
    }
}

#[tokio::test]
async fn invalid_company_is_rejected_with_its_reason() {
    let api = TestApi::start().await;
    create(&api, json!({ "name": "Acme", "domains": ["acme.example"] })).await.unwrap();

    for (company, reason) in [
        (json!({ "name": " " }), "one line"),
        (json!({ "name": "ACME" }), "already belongs"),
        (json!({ "name": "Bolt", "domains": ["@Acme.example"] }), "already belongs"),
        (json!({ "name": "Bolt", "domains": ["gmail.com"] }), "anybody can"),
        (json!({ "name": "Bolt", "priority": "gold" }), "no priority"),
    ] {
        let error = create(&api, company).await.unwrap_err();
        assert!(format!("{error:?}").contains(reason), "{error:?}");
    }
}

#[tokio::test]
async fn import_keeps_a_company_with_odd_fields_and_adds_it_once() {
    let api = TestApi::start().await;
    let records = ["1", "2"].map(|id| {
        let domains = ["gmail.com", "acme.example"];
        json!({ "company": { "externalId": id, "name": "Acme", "domains": domains, "priority": "?" } })
    });
    let request: v1::ImportRecordsRequest = from_value(json!({ "records": records })).unwrap();

    for outcome in [v1::ImportOutcome::Imported, v1::ImportOutcome::Exists] {
        let results = api.call(request.clone()).await.unwrap().results;
        assert!(results.iter().all(|one| one.outcome() == outcome && !one.warnings.is_empty()));
    }

    let stored = api.call(v1::ListCompaniesRequest::default()).await.unwrap().companies;
    let stored = Vec::from_iter(stored.iter().map(|one| (one.name.as_str(), one.domains.len())));
    assert_eq!(stored, [("Acme", 1), ("Acme (2)", 0)]);
}
