//! A client for the desk, which any node of the role can answer.
//!
//! Sites and accounts are cached for a few seconds, because chats need them all the time. While no
//! desk answers, the cache is used for much longer, so that chats continue.

use crate::calls::{CallRoute, RpcMethod, decode_json};
use crate::{ApiError, ClusterClient};
use bytes::Bytes;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use std::any::Any;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Calls whose answers are cached.
const CACHED_CALLS: [&str; 5] = [
    "find_api_key",
    "find_agent_account",
    "find_site_config",
    "find_site_by_widget_key",
    "list_site_configs",
];
/// A cached answer younger than this is used without asking the desk.
const MAX_FRESH_AGE: Duration = Duration::from_secs(5);
/// While no desk answers, cached answers up to this age are used.
const MAX_STALE_AGE: Duration = Duration::from_secs(15 * 60);
/// At about 600 bytes each, 50,000 answers take 30 MB.
const MAX_CACHED: usize = 50_000;

pub struct RemoteDesk {
    cluster: Arc<ClusterClient>,
    cache: DeskAnswerCache,
}

impl RemoteDesk {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        Self { cluster, cache: DeskAnswerCache::default() }
    }

    pub(crate) async fn send_call<T>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError>
    where
        T: DeserializeOwned + Clone + Send + Sync + 'static,
    {
        let key = (method.name, request.clone());
        let call = async { decode_json(&self.cluster.send_call(route, method, request).await?) };
        if CACHED_CALLS.contains(&method.name) {
            return self.cache.get_or_fetch_answer(key, call).await;
        }
        let answer = call.await;
        if route.expires_cached_answers {
            self.cache.expire_answers();
        }
        answer
    }
}

/// The name of a call and its encoded request.
type DeskCallKey = (&'static str, Bytes);

struct CachedDeskAnswer {
    cached_at: Instant,
    /// The desk must be asked again, but this answer is used if no desk replies.
    expired: bool,
    value: Arc<dyn Any + Send + Sync>,
}

/// Decoded answers by call.
#[derive(Default)]
struct DeskAnswerCache(Mutex<HashMap<DeskCallKey, CachedDeskAnswer>>);

impl DeskAnswerCache {
    /// Returns the cached answer if it is fresh, otherwise a new one. If no desk answers, returns
    /// the outdated one.
    async fn get_or_fetch_answer<T: Clone + Send + Sync + 'static>(
        &self,
        key: DeskCallKey,
        call: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        if let Some(value) = self
            .find_answer(&key, |cached| !cached.expired && is_younger_than(cached, MAX_FRESH_AGE))
        {
            return Ok(value);
        }
        match call.await {
            Ok(value) => {
                self.insert_answer(key, value.clone());
                Ok(value)
            }
            Err(error @ (ApiError::Unavailable { .. } | ApiError::OwnedByOtherNode)) => {
                let stale = self.find_answer(&key, |cached| is_younger_than(cached, MAX_STALE_AGE));
                stale.ok_or(error)
            }
            Err(error) => Err(error),
        }
    }

    fn find_answer<T: Clone + 'static>(
        &self,
        key: &DeskCallKey,
        is_usable: impl Fn(&CachedDeskAnswer) -> bool,
    ) -> Option<T> {
        let cached = self.0.lock();
        cached.get(key).filter(|cached| is_usable(cached))?.value.downcast_ref().cloned()
    }

    fn insert_answer<T: Send + Sync + 'static>(&self, key: DeskCallKey, value: T) {
        let mut cached = self.0.lock();
        if cached.len() >= MAX_CACHED && !cached.contains_key(&key) {
            cached.retain(|_, cached| is_younger_than(cached, MAX_FRESH_AGE));
            if cached.len() >= MAX_CACHED {
                cached.clear();
            }
        }
        cached.insert(
            key,
            CachedDeskAnswer { cached_at: Instant::now(), expired: false, value: Arc::new(value) },
        );
    }

    fn expire_answers(&self) {
        self.0.lock().values_mut().for_each(|cached| cached.expired = true);
    }
}

fn is_younger_than(cached: &CachedDeskAnswer, max_age: Duration) -> bool {
    cached.cached_at.elapsed() < max_age
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn unavailable_desk() -> Result<u32, ApiError> {
        Err(ApiError::unavailable("no desk answers"))
    }

    #[tokio::test(start_paused = true)]
    async fn stale_answers_are_used_while_desk_is_unavailable() {
        let (cache, key) = (DeskAnswerCache::default(), ("site", Bytes::from_static(b"a")));
        assert!(cache.get_or_fetch_answer(key.clone(), unavailable_desk()).await.is_err());
        assert_eq!(cache.get_or_fetch_answer(key.clone(), async { Ok(1_u32) }).await, Ok(1));
        assert_eq!(
            cache.get_or_fetch_answer(key.clone(), async { Ok(2_u32) }).await,
            Ok(1),
            "the cached answer is fresh"
        );
        tokio::time::advance(MAX_FRESH_AGE).await;
        assert_eq!(cache.get_or_fetch_answer(key.clone(), unavailable_desk()).await, Ok(1));
        assert_eq!(cache.get_or_fetch_answer(key.clone(), async { Ok(2_u32) }).await, Ok(2));
        tokio::time::advance(MAX_FRESH_AGE).await;
        let deleted_site = async { Err::<u32, _>(ApiError::NotFound("site".into())) };
        assert_eq!(
            cache.get_or_fetch_answer(key.clone(), deleted_site).await,
            Err(ApiError::NotFound("site".into()))
        );
        tokio::time::advance(MAX_STALE_AGE).await;
        assert!(cache.get_or_fetch_answer(key, unavailable_desk()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn expired_answer_is_fetched_again() {
        let (cache, key) = (DeskAnswerCache::default(), ("agent", Bytes::from_static(b"a")));
        assert_eq!(cache.get_or_fetch_answer(key.clone(), async { Ok(1_u32) }).await, Ok(1));
        cache.expire_answers();
        assert_eq!(
            cache.get_or_fetch_answer(key.clone(), unavailable_desk()).await,
            Ok(1),
            "no desk answers, so the expired answer is used"
        );
        assert_eq!(cache.get_or_fetch_answer(key, async { Ok(2_u32) }).await, Ok(2));
    }
}
