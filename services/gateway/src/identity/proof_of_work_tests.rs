//! Tests of the proof of work for new visitors.

use super::*;
use crate::testing::GatewayFixture;
use frontdesk_desk_fakes::SITE_KEY;
use frontdesk_desk_rpc::desk::stand_in::Desk as _;
use frontdesk_proto::v1::auth_service_client::AuthServiceClient;
use frontdesk_proto::v1::{IssueVisitorChallengeRequest, IssueVisitorTokenRequest};
use tonic::Code;

const BITS: u32 = 6;

fn first_proof_with(challenge: &VisitorChallenge, zero_bits: u32) -> ProofOfWork {
    let nonce = (0..u32::MAX).find(|n| count_leading_zero_bits(&challenge.seed, *n) == zero_bits);
    ProofOfWork { challenge: challenge.challenge.clone(), nonce: nonce.unwrap() }
}

async fn start_gateway_that_requires_proof() -> GatewayFixture {
    let fixture = GatewayFixture::start().await;
    fixture.desk.change_config(|site| site.proof_of_work_bits = Some(BITS));
    fixture
}

#[test]
fn test_vector_of_the_schema_is_right() {
    let seed = "0192f3a4-5b6c-7d8e-9f01-23456789abcd";
    assert_eq!((0..2_000).find(|nonce| count_leading_zero_bits(seed, *nonce) >= 12), Some(1644));
    assert_eq!(count_leading_zero_bits(seed, 1644), 14);
}

#[tokio::test]
async fn proof_is_valid_only_for_its_site_lifetime_and_difficulty() {
    let fixture = start_gateway_that_requires_proof().await;
    let issuer = &fixture.gateway.shared.token_issuer;
    let now = Timestamp::ZERO;
    let site = fixture.desk.find_site_by_widget_key(SITE_KEY).await.unwrap().unwrap();
    let challenge = issue_challenge(issuer, &site, now).unwrap();
    let proof = first_proof_with(&challenge, BITS);
    let weak = first_proof_with(&challenge, BITS - 1);
    assert!(verify_proof(issuer, &site, Some(&proof), now).is_ok());
    assert!(verify_proof(issuer, &site, Some(&weak), now).is_err());
    assert!(verify_proof(issuer, &site, Some(&proof), now + CHALLENGE_LIFETIME).is_err());
    let other_site = SiteConfig { id: "other".parse().unwrap(), ..SiteConfig::clone(&site) };
    assert!(verify_proof(issuer, &other_site, Some(&proof), now).is_err());
    assert!(issuer.verify(&challenge.challenge, now).is_err(), "a challenge is no token");
}

#[tokio::test]
async fn one_proof_gives_one_visitor_who_renews_without_proof() {
    let fixture = start_gateway_that_requires_proof().await;
    let mut auth = AuthServiceClient::new(fixture.connect_grpc().await);
    let bare = IssueVisitorTokenRequest { site_key: SITE_KEY.into(), ..Default::default() };
    let rejection = auth.issue_visitor_token(bare.clone()).await.unwrap_err();
    assert_eq!(rejection.code(), Code::FailedPrecondition);

    let request = IssueVisitorChallengeRequest { site_key: SITE_KEY.into() };
    let challenge = auth.issue_visitor_challenge(request).await.unwrap().into_inner();
    assert_eq!(challenge.difficulty_bits, BITS);
    let solved = |zero_bits| IssueVisitorTokenRequest {
        proof: Some(first_proof_with(&challenge, zero_bits)),
        ..bare.clone()
    };
    let first = auth.issue_visitor_token(solved(BITS)).await.unwrap().into_inner();
    let second = auth.issue_visitor_token(solved(BITS + 1)).await.unwrap().into_inner();
    assert_eq!(second.subject, first.subject);

    let renewal = IssueVisitorTokenRequest { previous_token: first.token, ..bare };
    let renewed = auth.issue_visitor_token(renewal).await.unwrap().into_inner();
    assert_eq!(renewed.subject, first.subject);
}
