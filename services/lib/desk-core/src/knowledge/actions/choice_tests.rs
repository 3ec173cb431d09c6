//! Tests that look-ups and choices use the customer's own items, and the one that she has named.

use super::*;
use crate::sites::configuration::SiteConfig;

fn site() -> SiteConfig {
    let choices = json!({ "action": "list", "only_if": "state", "is_one_of": ["open"] });
    let site = json!({
        "webhooks": [{ "name": "shop", "url": "https://shop.example" }],
        "actions": [{
            "name": "list", "webhook": "shop", "kind": "read",
            "items": { "list": "orders", "id": "id", "label": "{number} {goods}" },
            "answer": { "en": "{number} is {state}." },
        }, {
            "name": "cancel", "webhook": "shop", "confirmation": { "en": "Cancel it?" },
            "arguments": [{ "name": "order", "schema": r#"{"type": "integer"}"#, "choices": choices }],
        }],
    });
    serde_json::from_value(site).unwrap()
}

/// The orders 1001, 1002 and so on, with the ids 71, 72 and so on.
fn orders(states: &[&str]) -> Value {
    let order =
        |(n, state)| json!({ "id": 70 + n, "number": 1000 + n, "goods": "Tea", "state": state });
    json!({ "orders": Vec::from_iter((1..).zip(states).map(order)) })
}

fn own_items(states: &[&str]) -> OwnItems {
    let mut items = OwnItems::default();
    items.add_result(&site().actions[0], &orders(states), "en");
    items
}

fn customer() -> ActionCustomer {
    ActionCustomer::from_stored(Some("4711".into()), None, None).unwrap()
}

fn propose(message: &str, states: &[&str]) -> Result<Box<ActionProposal>, UnavailableForm> {
    let site = site();
    let cancel = site.find_action("cancel").unwrap();
    match cancel.prepare_form(message, &customer(), "en", &own_items(states))? {
        PreparedAction::Propose(proposal) => Ok(proposal),
        PreparedAction::Run(_) => panic!("it runs unasked"),
    }
}

#[test]
fn named_or_only_order_goes_straight_to_the_confirmation() {
    for (message, states) in [("Cancel #1002", ["open", "open"]), ("Cancel it", ["sent", "open"])] {
        let proposal = propose(message, &states).unwrap();

        assert_eq!(proposal.arguments(), json!({ "order": 72 }));
        assert_eq!(proposal.to_markdown(), "Cancel it?\n\n- order: 1002 Tea");
    }
}

#[test]
fn form_takes_only_an_order_that_it_offers() {
    let mut field = propose("Cancel 9999", &["sent", "open"]).unwrap().fields.remove(0);

    assert_eq!(field.choices(), [("72".into(), "1002 Tea".into())]);
    let typed = ["9999", "71", "1001", "#1002"];
    assert_eq!(typed.map(|text| field.set_typed_text(text)), [false, false, false, true]);
}

#[test]
fn action_that_cannot_succeed_is_not_offered() {
    let unsuitable = UnavailableForm::NoSuitableItem { answer: Some("1001 is sent.".into()) };
    assert_eq!(propose("Cancel 1001", &["sent", "open"]), Err(unsuitable));
    assert_eq!(
        propose("Cancel it", &["sent"]),
        Err(UnavailableForm::NoSuitableItem { answer: None })
    );
    assert_eq!(propose("Cancel it", &[]), Err(UnavailableForm::NoSuitableItem { answer: None }));
}

#[test]
fn model_can_name_only_a_suitable_order_of_the_customer() {
    let site = site();
    let cancel = site.find_action("cancel").unwrap();
    let items = own_items(&["sent", "open"]);
    let is_accepted = |order: Value, items: &OwnItems| {
        cancel.prepare_call(&json!({ "order": order }), &customer(), "en", items).is_ok()
    };

    let orders = [json!(72), json!(71), json!(99), json!([72, 99])];
    assert_eq!(orders.map(|order| is_accepted(order, &items)), [true, false, false, false]);
    assert!(!is_accepted(json!(72), &OwnItems::default()));
}

#[test]
fn look_up_never_answers_about_another_order() {
    let list = orders(&["open", "open", "sent", "lost"]);
    let single = json!({ "number": 1001, "state": "open" });
    let answer = |message, result| site().actions[0].answer_message(message, result, "en");

    assert_eq!(answer("1004到哪了", &list).unwrap(), "1004 is lost.");
    assert_eq!(answer("Where?", &list).unwrap(), "1001 is open.\n\n1002 is open.\n\n1003 is sent.");
    assert_eq!(answer("Where is 1001?", &single).unwrap(), "1001 is open.");
    assert_eq!([answer("Where is 9999?", &list), answer("Where is 9999?", &single)], [None, None]);
}
