//! Remembers the latest requests and their outcomes, so that a retried command acts only once.

use super::command::RequestId;
use super::limits::MAX_REMEMBERED_REQUESTS;
use super::rejection::PresenceRejection;
use serde::{Deserialize, Serialize};
use std::collections::{HashMap, VecDeque};

type RequestOutcome = Result<(), PresenceRejection>;

/// At most `MAX_REMEMBERED_REQUESTS` outcomes. The newest replaces the oldest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<(RequestId, RequestOutcome)>", into = "Vec<(RequestId, RequestOutcome)>")]
pub(super) struct RecentRequests {
    order: VecDeque<RequestId>,
    // Never iterated, so its order is not part of the state.
    outcomes: HashMap<RequestId, RequestOutcome>,
}

impl RecentRequests {
    pub(super) fn find_outcome(&self, id: RequestId) -> Option<RequestOutcome> {
        self.outcomes.get(&id).copied()
    }

    pub(super) fn remember_outcome(&mut self, id: RequestId, outcome: RequestOutcome) {
        if self.outcomes.insert(id, outcome).is_some() {
            return;
        }
        if self.order.len() == MAX_REMEMBERED_REQUESTS
            && let Some(oldest) = self.order.pop_front()
        {
            self.outcomes.remove(&oldest);
        }
        self.order.push_back(id);
    }
}

impl From<Vec<(RequestId, RequestOutcome)>> for RecentRequests {
    fn from(entries: Vec<(RequestId, RequestOutcome)>) -> Self {
        let mut requests = Self::default();
        for (id, outcome) in entries {
            requests.remember_outcome(id, outcome);
        }
        requests
    }
}

impl From<RecentRequests> for Vec<(RequestId, RequestOutcome)> {
    fn from(requests: RecentRequests) -> Self {
        let outcomes = requests.outcomes;
        requests
            .order
            .into_iter()
            .filter_map(|id| outcomes.get(&id).map(|outcome| (id, *outcome)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    fn request_id(n: usize) -> RequestId {
        RequestId::from_uuid(Uuid::from_u128(n as u128 + 1))
    }

    #[test]
    fn oldest_request_is_forgotten_first() {
        let mut requests = RecentRequests::default();
        for n in 0..=MAX_REMEMBERED_REQUESTS {
            requests.remember_outcome(request_id(n), Ok(()));
        }
        assert_eq!(requests.find_outcome(request_id(0)), None);
        assert_eq!(requests.find_outcome(request_id(1)), Some(Ok(())));
        assert_eq!(requests.outcomes.len(), MAX_REMEMBERED_REQUESTS);
    }
}
