//! Tests conversations of signed-in customers.

use super::fixtures::customers::ADA;
use super::*;
use crate::customers::records::{CustomerFacts, VerifiedCustomer};
use frontdesk_core::addresses::CustomerAddress;

#[test]
fn signed_address_without_a_verification_joins_no_record_and_no_look_up() {
    let customer = SignedCustomer { id: "eve".into(), email: ADA.into(), ..Default::default() };
    let start = StartRequest { customer: Some(customer.into()), ..start_request() };

    let summary =
        try_start(&visitor_origin(), &Command::Start(start.into()), 100).unwrap().0.summary();

    assert_eq!(summary.addresses, [CustomerAddress::claimed_email(ADA)]);
    assert!(!summary.is_private_to_address());
    assert_eq!(VerifiedCustomer::of_asker(&summary, None).unwrap().email(), None);
    let facts = CustomerFacts::of_conversation(&summary, &[]);
    assert_eq!(facts.named_visitors(&summary.site, &Default::default()), [visitor_id()]);
}
