//! Tests whose conversation a form becomes, and when the staff cannot write first.

use super::*;
use crate::shared::test_api::TestApi;
use frontdesk_core::principal::ReadableQueues;
use frontdesk_core::visitor_ids::email_visitor_id;

fn first_message(kind: FirstMessageKind) -> CreateConversationRequest {
    let customer = v1::CustomerReference { email: "ada@x.example".into(), ..Default::default() };
    let customer = Some(customer);
    let kind = kind.into();
    CreateConversationRequest { customer, kind, text: "Hello".into(), ..Default::default() }
}

#[tokio::test]
async fn address_of_a_form_is_only_claimed() {
    let api = TestApi::start().await;
    let site = "demo".parse().unwrap();
    for external_id in ["", "4711"] {
        let mut form = first_message(FirstMessageKind::Form);
        form.customer.as_mut().unwrap().external_id = external_id.into();
        let visitor = api.call(form).await.unwrap().visitor.unwrap().id.parse().unwrap();
        let record = api.desk.store.find_customer(&site, visitor).await.unwrap().unwrap();
        assert!(record.addresses[0].verified().is_none());
        assert!(!record.visitors.contains(&email_visitor_id(&site, "ada@x.example")));
    }
}

#[tokio::test]
async fn huge_attributes_never_reach_a_shard() {
    let api = TestApi::start().await;
    let mut form = first_message(FirstMessageKind::Form);
    form.attributes.insert("order".into(), "4".repeat(64 * 1024 + 1));
    let error = api.call(form).await.unwrap_err().to_string();
    assert!(error.contains("attributes: is longer than 8192 bytes"), "{error}");
}

#[tokio::test]
async fn writing_first_names_what_is_missing() {
    let api = TestApi::start().await;
    let document = "email: {}".into();
    api.call(v1::ApplyConfigurationRequest { document, ..Default::default() }).await.unwrap();
    for (kind, missing) in
        [(FirstMessageKind::Email, "email."), (FirstMessageKind::Widget, "external id")]
    {
        let error = api.call(first_message(kind)).await.unwrap_err().to_string();
        assert!(error.contains(missing), "{error}");
    }
}

#[tokio::test]
async fn writing_first_neither_merges_customers_nor_shows_hidden_ones() {
    let api = TestApi::start().await;
    let site = "demo".parse().unwrap();
    let mut first = first_message(FirstMessageKind::Widget);
    first.customer.as_mut().unwrap().external_id = "eve".into();
    api.call_with(first.clone(), |call| call.caller.is_bot = true).await.unwrap();
    let ada = email_visitor_id(&site, "ada@x.example");
    assert!(api.desk.store.find_customer(&site, ada).await.unwrap().is_none());

    let alex = limit_agent_to_sales(&api).await;
    let error = api.call_with(first, |call| call.caller = alex).await.unwrap_err();
    assert_eq!(error.to_string(), "not found: customer");
}

pub(crate) async fn limit_agent_to_sales(api: &TestApi) -> Principal {
    let alex = "{ email: agent@demo.example, name: Alex, queues: [sales] }";
    let document = format!("limit_agents_to_own_queues: true\nagents: [{alex}]");
    api.call(v1::ApplyConfigurationRequest { document, ..Default::default() }).await.unwrap();
    let accounts = api.desk.store.list_accounts(&"demo".parse().unwrap()).await.unwrap();
    let alex = accounts.iter().find(|account| account.email.starts_with("agent@")).unwrap();
    let queues = ReadableQueues::from_served_queues(&alex.profile.queues);
    Principal { queues, ..frontdesk_fakes::test_principal(UserRole::Agent, alex.id.as_uuid()) }
}

#[tokio::test]
async fn limited_agent_neither_names_nor_finds_hidden_customers() {
    let api = TestApi::start().await;
    let alex = limit_agent_to_sales(&api).await;
    for id in ["7", "8"] {
        let create = v1::CreateCustomerRequest { external_id: id.into(), ..Default::default() };
        let rejection = api.call_with(create.clone(), |call| call.caller = alex.clone()).await;
        assert!(matches!(rejection, Err(ApiError::Forbidden(_))), "{rejection:?}");
        let customer_id = format!("external_id={id}");
        let external_id = Some(String::new());
        let mut upsert =
            v1::UpdateCustomerRequest { customer_id, external_id, ..Default::default() };
        upsert.allow_missing = true;
        api.call_with(upsert, |call| call.caller = alex.clone()).await.unwrap_err();
        api.call(create).await.unwrap();
    }
    let list = v1::ListCustomersRequest { page_size: 1, ..Default::default() };
    assert_eq!(api.call_with(list, |call| call.caller = alex).await, Ok(Default::default()));
}

#[tokio::test]
async fn repeated_creation_shows_only_the_id_of_what_is_hidden() {
    let api = TestApi::start().await;
    let alex = limit_agent_to_sales(&api).await;
    let mut form = first_message(FirstMessageKind::Form);
    (form.queue, form.request_id) = ("general".into(), "1".into());
    let name = "Ada".into();
    let request_id = "1".into();
    let customer = v1::CreateCustomerRequest { name, request_id, ..Default::default() };
    for is_repeated in [false, true] {
        let state = api.call_with(form.clone(), |call| call.caller = alex.clone()).await.unwrap();
        assert_eq!(state.visitor.is_none(), is_repeated);
        let record =
            api.call_with(customer.clone(), |call| call.caller = alex.clone()).await.unwrap();
        assert_eq!(record.name.is_empty(), is_repeated);
    }
}
