//! A client for the desk, which any node of the role can answer.
//!
//! Sites and accounts are cached for a few seconds, because chats need them all the time. While no
//! desk answers, the cache is used for much longer, so that chats continue.

use crate::calls::{CallRoute, ChangedSite, RpcMethod};
use crate::{
    AgentAccount, ApiError, ApiKeyWithAccount, ClusterClient, ForwardedAnswer, PasswordOutcome,
    SiteConfig,
};
use bytes::Bytes;
use frontdesk_core::ids::SiteId;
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
        mut route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError>
    where
        T: DeserializeOwned + Clone + Send + Sync + 'static,
    {
        let (key, changed_site) = ((method.name, request.clone()), route.changed_site.take());
        let call = self.cluster.send_call(route, method, request);
        if CACHED_CALLS.contains(&method.name) {
            return self.cache.get_or_fetch_answer(key, call).await;
        }
        let answer: T = call.await?;
        if let Some(site) = changed_site {
            self.cache.expire_answers_after_change(site, &answer);
        }
        Ok(answer)
    }
}

/// `None` for an answer about all sites, or about something that does not exist.
fn site_of_answer(answer: &dyn Any) -> Option<SiteId> {
    if let Some(config) = answer.downcast_ref::<Option<Arc<SiteConfig>>>() {
        return Some(config.as_ref()?.id.clone());
    }
    if let Some(PasswordOutcome::SignedIn(verified)) = answer.downcast_ref() {
        return Some(verified.account.site.clone());
    }
    let account = (answer.downcast_ref::<AgentAccount>())
        .or_else(|| answer.downcast_ref::<Option<Arc<AgentAccount>>>()?.as_deref())
        .or_else(|| Some(&answer.downcast_ref::<ApiKeyWithAccount>()?.account));
    Some(account?.site.clone())
}

/// The name of a call and its encoded request.
type DeskCallKey = (&'static str, Bytes);

struct CachedDeskAnswer {
    cached_at: Instant,
    site: Option<SiteId>,
    /// After another change of `site`, this answer is used only if no desk replies.
    known_changes: u64,
    value: Arc<dyn Any + Send + Sync>,
}

/// Decoded answers by call.
#[derive(Default)]
struct DeskAnswerCache {
    answers: Mutex<HashMap<DeskCallKey, CachedDeskAnswer>>,
    /// How often this process has changed each site. `None` counts the changes of all sites.
    changes: Mutex<HashMap<Option<SiteId>, u64>>,
}

impl DeskAnswerCache {
    /// Returns the cached answer if it is fresh, otherwise a new one. If no desk answers, returns
    /// the outdated one.
    async fn get_or_fetch_answer<T: Clone + Send + Sync + 'static>(
        &self,
        key: DeskCallKey,
        call: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let is_fresh = |cached: &CachedDeskAnswer| {
            is_younger_than(cached, MAX_FRESH_AGE)
                && cached.known_changes == self.count_changes(&cached.site)
        };
        if let Some(value) = self.find_answer(&key, is_fresh) {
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
            Err(error) => {
                // Otherwise a refused key would work again while no desk answers.
                if !error.is_retryable() {
                    self.answers.lock().remove(&key);
                }
                Err(error)
            }
        }
    }

    fn find_answer<T: Clone + 'static>(
        &self,
        key: &DeskCallKey,
        is_usable: impl Fn(&CachedDeskAnswer) -> bool,
    ) -> Option<T> {
        let cached = self.answers.lock();
        cached.get(key).filter(|cached| is_usable(cached))?.value.downcast_ref().cloned()
    }

    fn insert_answer<T: Send + Sync + 'static>(&self, key: DeskCallKey, value: T) {
        let mut cached = self.answers.lock();
        if cached.len() >= MAX_CACHED && !cached.contains_key(&key) {
            cached.retain(|_, cached| is_younger_than(cached, MAX_FRESH_AGE));
            if cached.len() >= MAX_CACHED {
                cached.clear();
            }
        }
        let (cached_at, site) = (Instant::now(), site_of_answer(&value));
        let known_changes = self.count_changes(&site);
        cached.insert(
            key,
            CachedDeskAnswer { cached_at, site, known_changes, value: Arc::new(value) },
        );
    }

    fn count_changes(&self, site: &Option<SiteId>) -> u64 {
        self.changes.lock().get(site).copied().unwrap_or_default()
    }

    fn expire_answers_after_change(&self, site: ChangedSite, answer: &dyn Any) {
        let site = match (site, answer.downcast_ref()) {
            (_, Some(ForwardedAnswer::InvalidFields(_))) => return,
            (ChangedSite::Named(site), _) => Some(site),
            (ChangedSite::OfAnswer, _) => site_of_answer(answer),
        };
        for changed in [site, None] {
            *self.changes.lock().entry(changed).or_default() += 1;
        }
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
        tokio::time::advance(MAX_STALE_AGE).await;
        assert!(cache.get_or_fetch_answer(key, unavailable_desk()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn refused_answer_does_not_return_while_desk_is_unavailable() {
        let (cache, key) = (DeskAnswerCache::default(), ("key", Bytes::new()));
        cache.insert_answer(key.clone(), 1_u32);
        tokio::time::advance(MAX_FRESH_AGE).await;
        let deleted_site = async { Err::<u32, _>(ApiError::NotFound("site".into())) };
        assert_eq!(
            cache.get_or_fetch_answer(key.clone(), deleted_site).await,
            Err(ApiError::NotFound("site".into()))
        );
        assert!(cache.get_or_fetch_answer(key, unavailable_desk()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_accepted_change_of_its_site_expires_an_answer() {
        let (cache, key) = (DeskAnswerCache::default(), ("site", Bytes::new()));
        let shop = SiteConfig { id: "shop".parse().unwrap(), ..SiteConfig::default() };
        cache.insert_answer(key.clone(), Some(Arc::new(shop)));
        for (site, answer, is_kept) in [
            ("other", ForwardedAnswer::Message(Vec::new()), true),
            ("shop", ForwardedAnswer::InvalidFields(Vec::new()), true),
            ("shop", ForwardedAnswer::Message(Vec::new()), false),
        ] {
            cache.expire_answers_after_change(ChangedSite::Named(site.parse().unwrap()), &answer);
            let found =
                cache.get_or_fetch_answer(key.clone(), async { Ok(None::<Arc<SiteConfig>>) });
            assert_eq!(found.await.unwrap().is_some(), is_kept, "{site}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn expired_answer_is_fetched_again() {
        let (cache, key) = (DeskAnswerCache::default(), ("agent", Bytes::from_static(b"a")));
        assert_eq!(cache.get_or_fetch_answer(key.clone(), async { Ok(1_u32) }).await, Ok(1));
        cache.expire_answers_after_change(ChangedSite::Named("shop".parse().unwrap()), &());
        assert_eq!(
            cache.get_or_fetch_answer(key.clone(), unavailable_desk()).await,
            Ok(1),
            "no desk answers, so the expired answer is used"
        );
        assert_eq!(cache.get_or_fetch_answer(key, async { Ok(2_u32) }).await, Ok(2));
    }
}
