//! Tests conversations of signed-in customers.

use super::fixtures::customers::ADA;
use super::*;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress};

const CUSTOMER: u128 = 2;

fn ada() -> Arc<SignedCustomer> {
    let attributes = [("tier".into(), "gold".into())].into();
    Arc::new(SignedCustomer {
        id: "4711".into(),
        name: "Ada".into(),
        email: "ada@x".into(),
        email_verification: None,
        attributes,
    })
}

fn sign_in_command(anonymous_visitor: u128, visitor: u128) -> Command {
    let id = |id| VisitorId::from_uuid(Uuid::from_u128(id));
    let anonymous_visitor = id(anonymous_visitor);
    let visitor = id(visitor);
    Command::IdentifyCustomer(CustomerSignIn { anonymous_visitor, visitor, customer: ada() })
}

fn customer_origin() -> Origin {
    Origin::Client(principal_with_id(SITE, UserRole::Visitor, CUSTOMER))
}

#[test]
fn sign_in_gives_the_conversation_to_the_customer() {
    let (mut conversation, AppliedCommand { mut events, .. }) = new_conversation();
    let mut apply = |origin: &Origin, command: &Command| {
        let applied = conversation.try_command(origin, command, 101)?;
        events.extend(applied.events);
        Ok::<_, CommandError>(applied.outcome)
    };
    let message = send_command("m1", "hello");
    let sign_in = sign_in_command(VISITOR, CUSTOMER);
    apply(&visitor_origin(), &message).unwrap();
    apply(&Origin::System, &sign_in).unwrap();
    apply(&Origin::System, &sign_in).unwrap();
    let repeated = apply(&customer_origin(), &message);
    assert!(matches!(repeated, Ok(CommandOutcome::Sent { duplicate: true, .. })), "{repeated:?}");
    assert_eq!(apply(&visitor_origin(), &send_command("m2", "hi")), Err(CommandError::NotFound));

    assert_eq!(events.len(), 4, "started, queued, the message and one sign-in");
    let summary = conversation.summary();
    assert_eq!((&*summary.visitor.name, summary.customer), ("Ada", Some(ada())));
    assert_eq!(replay_events(&events), conversation);
}

#[test]
fn only_an_open_anonymous_conversation_moves() {
    let result = |conversation: &mut Conversation, origin: &Origin, command: &Command| {
        conversation.try_command(origin, command, 101).map(drop)
    };
    let mut conversation = new_conversation().0;
    let sign_in = sign_in_command(VISITOR, CUSTOMER);
    assert_rejected!(result(&mut conversation, &visitor_origin(), &sign_in), Forbidden);
    let of_stranger = result(&mut conversation, &Origin::System, &sign_in_command(7, CUSTOMER));
    assert_eq!(of_stranger, Err(CommandError::NotFound));

    let mut resolved = conversation.clone();
    result(&mut resolved, &visitor_origin(), &Command::RESOLVE).unwrap();
    assert_rejected!(result(&mut resolved, &Origin::System, &sign_in), InvalidState);

    result(&mut conversation, &Origin::System, &sign_in).unwrap();
    for previous in [VISITOR, CUSTOMER] {
        let to_other = result(&mut conversation, &Origin::System, &sign_in_command(previous, 3));
        assert_eq!(to_other, Err(CommandError::NotFound));
    }
}

#[test]
fn signed_attributes_replace_typed_ones_until_the_erasure() {
    let attributes = [("tier".into(), "platinum".into()), ("cart".into(), "3".into())].into();
    let start = Command::Start(Box::new(StartRequest {
        attributes,
        customer: Some(ada()),
        ..start_request()
    }));
    let (mut conversation, mut applied) = try_start(&customer_origin(), &start, 100).unwrap();
    assert_eq!(conversation.summary().attributes, [("cart".into(), "3".into())].into());
    assert_eq!(conversation.summary().customer, Some(ada()));

    let erase = Command::Erase { reason: ErasedReason::Request };
    conversation.run_command(&Origin::System, &erase, 101);
    assert_eq!(conversation.summary().customer, None);
    let erased = applied.events.remove(1).with_content_erased();
    assert_eq!(erased.body, EventBody::CustomerIdentified { customer: Arc::default() });
}

#[test]
fn link_verifies_only_its_address_for_its_visitor() {
    let verified = CustomerAddress::Verified(ClaimedAddress::email(ADA).verify_by_staff());
    let verify = Command::SetVerification(verified.into());
    let mut conversation = new_conversation().0;
    assert_eq!(conversation.run_command(&Origin::System, &verify, 101), []);
    conversation.run_command(&visitor_origin(), &contact_command(ADA), 101);
    assert!(conversation.try_command(&visitor_origin(), &verify, 101).is_err());

    conversation.run_command(&Origin::System, &verify, 101);

    assert!(conversation.summary().verified_email().is_some());
    assert_eq!(conversation.run_command(&Origin::System, &verify, 101), []);
    for (origin, change) in [
        (visitor_origin(), contact_command("ben@customer.example")),
        (Origin::System, sign_in_command(VISITOR, CUSTOMER)),
        (Origin::System, Command::SetVerification(CustomerAddress::claimed_email(ADA).into())),
    ] {
        let mut changed = conversation.clone();
        changed.run_command(&origin, &change, 102);
        assert_eq!(changed.summary().verified_email(), None, "{change:?}");
    }
}

#[test]
fn page_cannot_set_the_attributes_that_rules_trust() {
    let keys = ["sender", "sender_domain", "customer.tier", "customer.plan"];
    let attributes = keys.map(|key| (key.into(), "typed".into())).into();
    let start = StartRequest { attributes, customer: Some(ada()), ..start_request() };

    let conversation = try_start(&customer_origin(), &Command::Start(start.into()), 100).unwrap().0;

    let expected: BTreeMap<Arc<str>, Arc<str>> =
        ["customer.tier", "tier"].map(|key| (key.into(), "gold".into())).into();
    assert_eq!(conversation.rule_facts().attributes.into_owned(), expected);
}

#[test]
fn name_cannot_pass_for_an_address() {
    for (given, expected) in [
        ("ada@shop.example", ""),
        ("Ada <ada＠shop．example>", "Ada"),
        ("Ada\u{202e}\n", "Ada"),
        ("@ada.l O'Neil", "@ada.l O'Neil"),
    ] {
        let visitor =
            Principal { name: given.into(), ..principal_with_id(SITE, UserRole::Visitor, VISITOR) };
        let conversation = try_start(&Origin::Client(visitor), &start_command(), 100).unwrap().0;
        assert_eq!(&*conversation.summary().visitor.name, expected);
    }
}
