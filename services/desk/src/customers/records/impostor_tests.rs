//! Tests that the staff's edits give nothing to a stranger who has typed a customer's address.

use super::lookup::MAX_CHECKED_CONVERSATIONS;
use crate::conversations::creation::tests::limit_agent_to_sales;
use crate::shared::test_api::TestApi;
use crate::tests::demo_site_id;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, SenderCheck};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::email_visitor_id;
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerFacts};
use frontdesk_desk_store::desk::empty_customer_record;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Value, from_value, json};

const ADA: &str = "ada@shop.example";
const EVE: &str = "eve@evil.example";

async fn start_api() -> TestApi {
    let api = TestApi::start().await;
    *api.chats.role.page_length.lock() = 100;
    api
}

fn edit_of_ada(fields: Value) -> v1::UpdateCustomerRequest {
    v1::UpdateCustomerRequest { customer_id: format!("email={ADA}"), ..from_value(fields).unwrap() }
}

fn for_customer_of(
    api: &TestApi,
    id: ConversationId,
    edit: v1::UpdateCustomerRequest,
) -> v1::UpdateCustomerRequest {
    let customer_id = api.chats.role.summary(id).visitor.id.to_string();
    v1::UpdateCustomerRequest { customer_id, ..edit }
}

fn recipient_of(api: &TestApi, id: ConversationId) -> String {
    api.chats.role.summary(id).email_address.as_deref().unwrap_or_default().to_owned()
}

#[tokio::test]
async fn correction_redirects_only_the_chosen_conversation() {
    let api = start_api().await;
    let visitor = VisitorId::from_uuid(uuid::Uuid::now_v7());
    let [own, typed] = [(); 2].map(|()| api.chats.start_conversation(visitor, ADA));

    for (field, address, expected) in [
        ("removeAddresses", ADA, ["", ""]),
        ("addAddresses", EVE, ["", EVE]),
        ("addAddresses", ADA, [ADA, ADA]),
    ] {
        let edit = json!({ field: [{ "address": address }], "conversationId": typed.to_string() });
        api.call(for_customer_of(&api, typed, edit_of_ada(edit))).await.unwrap();
        assert_eq!([own, typed].map(|id| recipient_of(&api, id)), expected);
    }
}

#[tokio::test]
async fn first_address_is_used_unless_a_key_enters_it() {
    for (is_bot, is_verified, expected) in
        [(false, false, ADA), (false, true, ADA), (true, false, "")]
    {
        let api = start_api().await;
        let visitor = VisitorId::from_uuid(uuid::Uuid::now_v7());
        let id = api.chats.start_conversation_with(visitor, |start| start.attributes.clear());
        let edit = json!({ "addAddresses": [{ "address": ADA, "verified": is_verified }] });
        let edit = for_customer_of(&api, id, edit_of_ada(edit));

        api.call_with(edit, |call| call.caller.is_bot = is_bot).await.unwrap();

        assert_eq!(recipient_of(&api, id), expected);
        assert_eq!(api.chats.role.summary(id).link_binding().is_some(), is_verified);
    }
}

#[tokio::test]
async fn relayed_address_gives_no_other_identity_and_no_code() {
    let api = start_api().await;
    let conversation_id = api.chats.receive_email(ADA, SenderCheck::Relayed, "general").to_string();
    let vouch = edit_of_ada(json!({ "addAddresses": [{ "address": EVE, "verified": true }] }));

    let code = api.call(v1::CreateCustomerLinkRequest { conversation_id }).await;
    assert!(matches!(code, Err(ApiError::InvalidState(_))), "{code:?}");
    assert!(matches!(api.call(vouch.clone()).await, Err(ApiError::Forbidden(_))));
    api.call(edit_of_ada(json!({ "removeAddresses": [{ "address": ADA }] }))).await.unwrap();
    assert!(matches!(api.call(vouch).await, Err(ApiError::Forbidden(_))));
}

#[test]
fn owner_gets_back_the_name_and_the_address_of_their_record() {
    let site = demo_site_id();
    let owner = email_visitor_id(&site, ADA);
    let facts = |name: &str, check, millis| CustomerFacts {
        name: name.into(),
        addresses: vec![CustomerAddress::of_sender("email", ADA, check)],
        ..CustomerFacts::nothing_about(owner, Timestamp::from_millis(millis))
    };
    let mut record = empty_customer_record(owner, Timestamp::ZERO);
    record.learn_facts(
        &site,
        &facts("Eve", SenderCheck::Relayed, 0),
        &[],
        &AddressReleases::default(),
    );
    record.remove_address(&site, &ClaimedAddress::email(ADA));

    record.learn_facts(
        &site,
        &facts("Ada", SenderCheck::Verified, 1),
        &[],
        &AddressReleases::default(),
    );

    assert_eq!((&*record.name, record.verified_addresses().count()), ("Ada", 1));
}

#[tokio::test]
async fn limited_agent_neither_opens_nor_changes_a_hidden_customer_by_email() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    let read = v1::GetCustomerRequest { customer_id: format!("email={ADA}") };
    let own = api.chats.receive_email(ADA, SenderCheck::Verified, "general");
    api.call(edit_of_ada(json!({ "note": "Hidden" }))).await.unwrap();

    for weak in [SenderCheck::Relayed, SenderCheck::Unverified] {
        api.chats.receive_email(ADA, weak, "sales");
    }
    let found = api.call_with(read.clone(), |call| call.caller = alex.clone()).await;
    assert_eq!(found.unwrap().note, "");

    for from in [ADA, EVE] {
        api.chats.receive_email(from, SenderCheck::Verified, "sales");
    }
    let removal = edit_of_ada(json!({ "removeAddresses": [{ "address": ADA }] }));
    let merge = v1::MergeCustomerRequest {
        customer_id: format!("email={EVE}"),
        other_customer_id: read.customer_id,
    };
    for result in [
        api.call_with(removal, |call| call.caller = alex.clone()).await,
        api.call_with(merge, |call| call.caller = alex.clone()).await,
    ] {
        assert!(matches!(result, Err(ApiError::Forbidden(_))), "{result:?}");
    }
    assert_eq!(recipient_of(&api, own), ADA);
}

#[tokio::test]
async fn limited_agent_adds_no_conversation_to_an_unchecked_sender() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    api.chats.receive_email(ADA, SenderCheck::Unverified, "sales");
    let customer_id = format!("email={ADA}");
    let form_of = |customer: Value| -> v1::CreateConversationRequest {
        let kind = "FIRST_MESSAGE_KIND_FORM";
        let form = json!({ "kind": kind, "customer": customer, "text": "Help", "queue": "sales" });
        from_value(form).unwrap()
    };

    let form = form_of(json!({ "customerId": customer_id }));
    let added = api.call_with(form, |call| call.caller = alex.clone()).await;
    assert!(matches!(added, Err(ApiError::Forbidden(_))), "{added:?}");

    let other = api.call(form_of(json!({ "email": EVE }))).await.unwrap();
    let other_customer_id = other.visitor.unwrap().id;
    let merge = v1::MergeCustomerRequest { customer_id, other_customer_id };
    let merged = api.call_with(merge, |call| call.caller = alex.clone()).await;
    assert!(matches!(merged, Err(ApiError::Forbidden(_))), "{merged:?}");
}

#[tokio::test]
async fn limited_agent_does_not_strengthen_an_unchecked_address() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    api.chats.receive_email(ADA, SenderCheck::Unverified, "sales");
    let read = v1::GetCustomerRequest { customer_id: format!("email={ADA}") };
    let before = api.call(read.clone()).await.unwrap().addresses;

    let vouch = edit_of_ada(json!({ "addAddresses": [{ "address": ADA, "verified": true }] }));
    let vouched = api.call_with(vouch, |call| call.caller = alex.clone()).await;
    assert!(matches!(vouched, Err(ApiError::Forbidden(_))), "{vouched:?}");

    let kind = "FIRST_MESSAGE_KIND_WIDGET";
    let message = json!({ "kind": kind, "customer": { "email": ADA }, "text": "Hello" });
    let message: v1::CreateConversationRequest = from_value(message).unwrap();
    api.call_with(message, |call| call.caller = alex.clone()).await.unwrap_err();

    assert_eq!(api.call(read).await.unwrap().addresses, before);
}

#[tokio::test]
async fn staffs_word_verifies_the_conversation_and_can_be_withdrawn() {
    let api = start_api().await;
    let visitor = VisitorId::from_uuid(uuid::Uuid::now_v7());
    let id = api.chats.start_conversation(visitor, ADA);

    for (is_vouched_for, removed) in [(true, json!([])), (false, json!([{ "address": ADA }]))] {
        let added = json!([{ "address": ADA, "verified": is_vouched_for }]);
        let edit = edit_of_ada(json!({ "addAddresses": added, "removeAddresses": removed }));
        api.call(v1::UpdateCustomerRequest { customer_id: visitor.to_string(), ..edit })
            .await
            .unwrap();
        assert_eq!(api.chats.role.summary(id).verified_email().is_some(), is_vouched_for);
    }
}

fn correction_in(id: ConversationId) -> v1::UpdateCustomerRequest {
    let edit =
        json!({ "removeAddresses": [{ "address": ADA }], "addAddresses": [{ "address": EVE }] });
    v1::UpdateCustomerRequest { conversation_id: id.to_string(), ..edit_of_ada(edit) }
}

#[tokio::test]
async fn no_correction_hands_over_the_owners_words_or_comes_from_a_key() {
    for (check, has_replied, is_bot) in [
        (SenderCheck::Verified, false, false),
        (SenderCheck::Relayed, true, false),
        (SenderCheck::Unverified, false, false),
        (SenderCheck::Relayed, false, false),
        (SenderCheck::Claimed, false, true),
    ] {
        let api = start_api().await;
        let id = api.chats.receive_email(ADA, check, "general");
        if has_replied {
            let owner = email_visitor_id(&demo_site_id(), ADA);
            api.chats.apply_visitor_command(id, owner, &frontdesk_fakes::new_message("My IBAN"));
        }

        let correction = for_customer_of(&api, id, correction_in(id));
        let result = api.call_with(correction, |call| call.caller.is_bot = is_bot).await;

        assert_eq!(matches!(result, Err(ApiError::Forbidden(_))), !is_bot, "{result:?}");
        assert_ne!(recipient_of(&api, id), EVE, "{check:?}");
    }
}

#[tokio::test]
async fn claimed_email_takes_no_other_address_after_a_message_through_its_link() {
    for (has_replied, expected) in [(false, EVE), (true, "")] {
        let api = start_api().await;
        let id = api.chats.receive_email(ADA, SenderCheck::Claimed, "general");
        let visitor = VisitorId::from_uuid(api.chats.role.summary(id).visitor.id);
        if has_replied {
            api.chats.apply_visitor_command(id, visitor, &frontdesk_fakes::new_message("My IBAN"));
        }

        for (field, address) in [("removeAddresses", ADA), ("addAddresses", EVE)] {
            let mut edit = edit_of_ada(json!({ field: [{ "address": address }] }));
            edit.customer_id = visitor.to_string();
            api.call(edit).await.unwrap();
        }

        assert_eq!(recipient_of(&api, id), expected);
    }
}

#[tokio::test]
async fn weak_evidence_changes_no_verified_address() {
    let api = start_api().await;
    api.chats.receive_email(ADA, SenderCheck::Unverified, "general");
    let vouch = edit_of_ada(json!({ "addAddresses": [{ "address": EVE, "verified": true }] }));
    assert!(matches!(api.call(vouch).await, Err(ApiError::Forbidden(_))));

    let typed = api.chats.receive_email(ADA, SenderCheck::Relayed, "general");
    assert!(matches!(api.call(correction_in(typed)).await, Err(ApiError::Forbidden(_))));
}

#[tokio::test]
async fn staffs_word_covers_one_visitor_of_a_merged_record() {
    let api = start_api().await;
    let visitors = [(); 2].map(|()| VisitorId::from_uuid(uuid::Uuid::now_v7()));
    let chats = visitors.map(|visitor| api.chats.start_conversation(visitor, ADA));
    let [customer_id, other_customer_id] = visitors.map(|visitor| visitor.to_string());
    let merged = api.call(v1::MergeCustomerRequest { customer_id, other_customer_id }).await;
    let mut vouch = edit_of_ada(json!({ "addAddresses": [{ "address": ADA, "verified": true }] }));
    vouch.customer_id = merged.unwrap().customer_id;
    vouch.conversation_id = chats[1].to_string();

    api.call(vouch).await.unwrap();

    assert_eq!(
        chats.map(|id| api.chats.role.summary(id).verified_email().is_some()),
        [false, true]
    );
}

#[tokio::test]
async fn key_cannot_turn_a_corrected_conversation_back_to_its_first_address() {
    let api = start_api().await;
    let id = api.chats.receive_email(ADA, SenderCheck::Claimed, "general");
    api.call(for_customer_of(&api, id, correction_in(id))).await.unwrap();
    let back =
        json!({ "removeAddresses": [{ "address": EVE }], "addAddresses": [{ "address": ADA }] });
    let back = for_customer_of(&api, id, edit_of_ada(back));

    api.call_with(back, |call| call.caller.is_bot = true).await.unwrap();

    assert_eq!(recipient_of(&api, id), "");
}

#[tokio::test]
async fn flood_of_forged_emails_opens_no_hidden_record() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    api.chats.receive_email(ADA, SenderCheck::Unverified, "general");
    api.call(edit_of_ada(json!({ "note": "Hidden" }))).await.unwrap();
    for _ in 0..MAX_CHECKED_CONVERSATIONS {
        api.chats.receive_email(ADA, SenderCheck::Unverified, "sales");
    }

    let read = v1::GetCustomerRequest { customer_id: format!("email={ADA}") };
    let found = api.call_with(read, |call| call.caller = alex).await;

    assert_eq!(found.unwrap().note, "");
}

#[tokio::test]
async fn conversation_in_the_record_of_an_address_takes_no_other_in_any_order() {
    let removal = ("removeAddresses", ADA);
    let addition = ("addAddresses", EVE);
    for steps in [[removal, addition], [addition, removal]] {
        let api = start_api().await;
        let id = api.chats.receive_email(ADA, SenderCheck::Relayed, "general");
        let [first, second] = steps.map(|(field, address)| {
            edit_of_ada(
                json!({ field: [{ "address": address }], "conversationId": id.to_string() }),
            )
        });

        api.call(first).await.unwrap();
        let result = api.call(second).await;

        assert_eq!(result.is_ok(), steps[1] == removal, "{result:?}");
        assert_eq!(recipient_of(&api, id), "");
    }
}

#[tokio::test]
async fn limited_agent_changes_no_identity_of_their_own_customer() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    api.chats.receive_email(ADA, SenderCheck::Verified, "sales");
    let customer_id =
        api.call(edit_of_ada(json!({ "externalId": "7" }))).await.unwrap().customer_id;
    let anonymous = VisitorId::from_uuid(uuid::Uuid::now_v7());
    api.chats.start_conversation_with(anonymous, |start| start.queue = "sales".parse().unwrap());

    let customer = json!({ "customerId": customer_id, "email": EVE });
    let form = json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": customer, "text": "Hi" });
    let form: v1::CreateConversationRequest = from_value(form).unwrap();
    let merge = v1::MergeCustomerRequest { customer_id, other_customer_id: anonymous.to_string() };
    let removal = edit_of_ada(json!({ "externalId": "" }));
    for result in [
        api.call_with(form, |call| call.caller = alex.clone()).await.map(drop),
        api.call_with(merge, |call| call.caller = alex.clone()).await.map(drop),
        api.call_with(removal, |call| call.caller = alex.clone()).await.map(drop),
    ] {
        assert!(matches!(result, Err(ApiError::Forbidden(_))), "{result:?}");
    }
}

#[tokio::test]
async fn address_that_the_staff_has_put_in_gets_no_link() {
    let api = start_api().await;
    let id = api.chats.start_conversation(VisitorId::from_uuid(uuid::Uuid::now_v7()), ADA);

    api.call(for_customer_of(&api, id, correction_in(id))).await.unwrap();

    assert_eq!(recipient_of(&api, id), EVE);
    assert_eq!(api.chats.role.summary(id).link_binding(), None);
}

#[tokio::test]
async fn first_message_to_the_widget_opens_the_record_once_it_is_answered() {
    let api = start_api().await;
    let alex = limit_agent_to_sales(&api).await;
    let first = json!({ "kind": "FIRST_MESSAGE_KIND_WIDGET", "customer": { "externalId": "7" }, "text": "Hi", "queue": "sales" });
    let first: v1::CreateConversationRequest = from_value(first).unwrap();
    let started = api.call_with(first, |call| call.caller.is_bot = true).await.unwrap();
    let id: ConversationId = started.conversation_id.parse().unwrap();

    let edit = json!({ "customerId": "external_id=7", "note": "Mine" });
    let edit: v1::UpdateCustomerRequest = from_value(edit).unwrap();
    let result = api.call_with(edit.clone(), |call| call.caller = alex.clone()).await;
    assert!(matches!(result, Err(ApiError::Forbidden(_))), "{result:?}");

    let visitor = VisitorId::from_uuid(api.chats.role.summary(id).visitor.id);
    api.chats.apply_visitor_command(id, visitor, &frontdesk_fakes::new_message("Hello"));

    assert_eq!(api.call_with(edit, |call| call.caller = alex).await.unwrap().note, "Mine");
}
