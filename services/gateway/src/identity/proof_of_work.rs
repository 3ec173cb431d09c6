//! A site may require a proof of work from new anonymous visitors. The gateway stores nothing: a
//! challenge is signed and names its visitor, so one solution never creates a second visitor.

use crate::identity::tokens::TokenIssuer;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{ProofOfWork, VisitorChallenge};
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Differs from the audience of all other tokens, so that neither kind is accepted as the other.
const CHALLENGE_AUDIENCE: &str = "frontdesk-challenge";
const CHALLENGE_LIFETIME: Millis = Millis::from_mins(10);

#[derive(Serialize, Deserialize)]
struct ChallengeClaims {
    aud: String,
    /// Seconds since the Unix epoch.
    exp: u64,
    /// The id of the new visitor, and the seed of the hash.
    sub: Uuid,
    site: SiteId,
}

pub(crate) fn issue_challenge(
    issuer: &TokenIssuer,
    site: &SiteConfig,
    now: Timestamp,
) -> Result<VisitorChallenge, ApiError> {
    let claims = ChallengeClaims {
        aud: CHALLENGE_AUDIENCE.into(),
        exp: (now + CHALLENGE_LIFETIME).as_millis() / 1_000,
        sub: Uuid::now_v7(),
        site: site.id.clone(),
    };
    Ok(VisitorChallenge {
        challenge: issuer.sign_claims(&claims)?.0,
        seed: claims.sub.to_string(),
        difficulty_bits: site.proof_of_work_bits.unwrap_or(0),
        expires_at: Some(timestamp_to_proto(Timestamp::from_millis(claims.exp * 1_000))),
    })
}

/// Returns the id of the visitor that the solved challenge names.
pub(crate) fn verify_proof(
    issuer: &TokenIssuer,
    site: &SiteConfig,
    proof: Option<&ProofOfWork>,
    now: Timestamp,
) -> Result<Uuid, ApiError> {
    let rejection = |problem: &str| {
        ApiError::InvalidState(format!("{problem}; solve a challenge of IssueVisitorChallenge"))
    };
    let proof = proof.ok_or_else(|| rejection("this site requires a proof of work"))?;
    let (claims, _) = issuer
        .verify_signature::<ChallengeClaims>(&proof.challenge, CHALLENGE_AUDIENCE)
        .ok()
        .filter(|(claims, _)| claims.site == site.id && now.as_millis() / 1_000 < claims.exp)
        .ok_or_else(|| rejection("the challenge is invalid or has expired"))?;
    let zero_bits = count_leading_zero_bits(&claims.sub.to_string(), proof.nonce);
    if zero_bits < site.proof_of_work_bits.unwrap_or(0) {
        return Err(rejection("the nonce does not solve the challenge"));
    }
    Ok(claims.sub)
}

/// Counts up to 32 bits, which is more than any site can require.
fn count_leading_zero_bits(seed: &str, nonce: u32) -> u32 {
    let hash = digest(&SHA256, format!("{seed}:{nonce}").as_bytes());
    hash.as_ref().first_chunk().map_or(0, |start| u32::from_be_bytes(*start).leading_zeros())
}

#[cfg(test)]
#[path = "proof_of_work_tests.rs"]
mod tests;
