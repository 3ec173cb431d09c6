//! Visitors who may not chat for some time.

use crate::ids::{ConversationId, SiteId, VisitorId};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

pub const BLOCK_DURATIONS: RangeInclusive<Millis> =
    Millis::from_mins(1)..=Millis::from_mins(365 * 24 * 60);
pub const MAX_BLOCK_REASON_BYTES: usize = 500;

/// A visitor has at most one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorBlockRecord {
    pub site: SiteId,
    pub visitor: VisitorId,
    pub created_at: Timestamp,
    pub ends_at: Timestamp,
    pub details: VisitorBlockDetails,
}

/// The facts that the staff reads about a block. They may contain personal data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorBlockDetails {
    pub conversation: ConversationId,
    pub visitor_name: String,
    pub reason: String,
    pub blocked_by_name: String,
}
