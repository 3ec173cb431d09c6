//! A client for the desk, which any node of the role can answer.
//!
//! Sites, accounts and the revision of the articles are cached until they change, because chats
//! need them all the time. While no desk answers, outdated ones are used, so that chats continue.

use crate::api_keys::ApiKeyWithAccount;
use crate::desk::{Desk, ToDesk};
use bytes::Bytes;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::calls::{CallRoute, CallSender as _, JsonCallSender, RpcMethod, decode_json};
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::changes::ChangeTopic::{Accounts, Articles, Settings, SignIns};
use frontdesk_runtime::changes::{ChangeCache, ChangeFeed, FeedRevision, HasChangeFeed, Spread};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};
use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

const SITE_CALLS: [&str; 3] = ["find_site_config", "find_site_by_widget_key", "list_site_configs"];
const ACCOUNT_CALLS: [&str; 2] = ["find_agent_account", "list_token_revocations"];
/// The desk reads this answer from its database, so it need not catch up with the change log first.
const PASSAGES_REVISION_CALL: &str = "find_passages_revision";
const API_KEY_CALL: &str = "find_api_key";
/// The desk also checks a key's expiry, and records its use.
const MAX_API_KEY_AGE: Duration = Duration::from_secs(5);
/// While no desk answers, cached answers up to this age are used.
const MAX_STALE_AGE: Duration = Duration::from_secs(15 * 60);
/// At about 600 bytes each, 50,000 answers take 30 MB.
const MAX_CACHED: u64 = 50_000;

/// The name of a call and its encoded request.
type DeskCallKey = (&'static str, Bytes);
type DecodedAnswer = Arc<dyn Any + Send + Sync>;
type DecodeAnswerFn = fn(&[u8]) -> Result<DecodedAnswer, ApiError>;
type DeskAnswerCache = ChangeCache<DeskCallKey, DecodedAnswer>;
type AnswerFetch = BoxFuture<'static, Result<DecodedAnswer, ApiError>>;

/// Callers who miss the same answer share one RPC, unless a change has arrived since it began.
#[derive(Default)]
struct RunningFetches(Mutex<BTreeMap<(DeskCallKey, FeedRevision), WeakShared<AnswerFetch>>>);

impl RunningFetches {
    fn join_or_start(
        &self,
        feed: &ChangeFeed,
        key: DeskCallKey,
        fetch: AnswerFetch,
    ) -> Shared<AnswerFetch> {
        let key = (key, feed.last_change(None, &[Settings, Accounts, SignIns, Articles]));
        let mut running = self.0.lock();
        running.retain(|_, weak| weak.upgrade().is_some_and(|shared| shared.peek().is_none()));
        if let Some(shared) = running.get(&key).and_then(WeakShared::upgrade) {
            return shared;
        }

        let shared = fetch.shared();
        running.extend(shared.downgrade().map(|weak| (key, weak)));
        shared
    }
}

/// A process has one. Its feed needs `LocalRoles::add_change_feed` and `poll_change_log`.
pub struct RemoteDesk {
    cluster: Arc<ClusterClient>,
    feed: ChangeFeed,
    sites: DeskAnswerCache,
    accounts: DeskAnswerCache,
    api_keys: DeskAnswerCache,
    passage_revisions: DeskAnswerCache,
    fetches: RunningFetches,
}

impl HasChangeFeed for RemoteDesk {
    fn change_feed(&self) -> &ChangeFeed {
        &self.feed
    }
}

impl RemoteDesk {
    /// A process that runs a desk passes that desk's feed.
    pub fn new(cluster: Arc<ClusterClient>, feed: ChangeFeed) -> Self {
        let sites = ChangeCache::new(&feed, &[Settings], MAX_CACHED);
        let accounts = ChangeCache::new(&feed, &[Accounts, SignIns], MAX_CACHED);
        let api_keys =
            ChangeCache::with_max_age(&feed, &[Settings, Accounts], MAX_CACHED, MAX_API_KEY_AGE);
        // The deletion of a site is a change of its settings.
        let passage_revisions = ChangeCache::new(&feed, &[Articles, Settings], MAX_CACHED);
        let fetches = RunningFetches::default();
        Self { cluster, feed, sites, accounts, api_keys, passage_revisions, fetches }
    }

    fn cache_of_call(&self, name: &str) -> Option<&DeskAnswerCache> {
        match name {
            name if SITE_CALLS.contains(&name) => Some(&self.sites),
            name if ACCOUNT_CALLS.contains(&name) => Some(&self.accounts),
            API_KEY_CALL => Some(&self.api_keys),
            PASSAGES_REVISION_CALL => Some(&self.passage_revisions),
            _ => None,
        }
    }

    /// Only `decode` knows the answer's type, so this is compiled once and not for each RPC.
    fn send_cached_call<'a>(
        &'a self,
        cache: &'a DeskAnswerCache,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
        decode: DecodeAnswerFn,
    ) -> BoxFuture<'a, Result<DecodedAnswer, ApiError>> {
        let key = (method.name, request.clone());
        let fetch = async move {
            let key = (method.name, request.clone());
            let cluster = self.cluster.clone();
            let call =
                async move { decode(&cluster.send_encoded_call(route, method, request).await?) };
            self.fetches.join_or_start(&self.feed, key, call.boxed()).await
        };
        get_or_fetch_answer(cache, key, fetch).boxed()
    }
}

impl JsonCallSender<ToDesk> for RemoteDesk {
    async fn send_json_call<T: DeserializeOwned + Clone + Send + Sync + 'static>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError> {
        let Some(cache) = self.cache_of_call(method.name) else {
            return decode_json(&self.cluster.send_encoded_call(route, method, request).await?);
        };

        let decode: DecodeAnswerFn = |bytes| Ok(Arc::new(decode_json::<T>(bytes)?));
        let answer = self.send_cached_call(cache, route, method, request, decode).await?;
        let answer = answer.downcast_ref().cloned();
        answer.ok_or_else(|| ApiError::Internal(format!("two RPCs are named {}", method.name)))
    }
}

/// The desk's side of `RemoteDesk`.
pub(crate) async fn answer_desk_call(
    desk: Arc<dyn Desk>,
    call: String,
    request: Bytes,
) -> Result<Bytes, ApiError> {
    // The caller may know of a change before this desk does. It would then keep an outdated answer.
    if SITE_CALLS.contains(&&*call) || ACCOUNT_CALLS.contains(&&*call) {
        desk.change_feed().catch_up(|after| desk.read_change_log(after)).await?;
    }
    Spread::track(desk.answer_call(&call, &request)).await.0
}

/// If no desk answers, returns the outdated answer.
async fn get_or_fetch_answer(
    cache: &DeskAnswerCache,
    key: DeskCallKey,
    fetch: impl Future<Output = Result<DecodedAnswer, ApiError>>,
) -> Result<DecodedAnswer, ApiError> {
    let site_of = |answer: &DecodedAnswer| site_of_call(&key.1, &**answer);
    match cache.get_or_load(key.clone(), site_of, fetch).await {
        Ok(answer) => Ok(answer),
        Err(error @ (ApiError::Unavailable { .. } | ApiError::OwnedByOtherNode)) => {
            cache.get_stale(&key, MAX_STALE_AGE).ok_or(error)
        }
        Err(error) => {
            // Otherwise a rejected key would work again while no desk answers.
            if !error.is_retryable() {
                cache.remove(&key);
            }
            Err(error)
        }
    }
}

/// `None` for a call about all sites, or about a widget key that no site has.
fn site_of_call(request: &[u8], answer: &dyn Any) -> Option<SiteId> {
    #[derive(Deserialize)]
    struct RequestWithSite {
        site: SiteId,
    }

    if let Some(Some(config)) = answer.downcast_ref::<Option<Arc<SiteConfig>>>() {
        return Some(config.id.clone());
    }
    if let Some(ApiKeyWithAccount { account, .. }) = answer.downcast_ref() {
        return Some(account.site.clone());
    }
    decode_json(request).ok().map(|RequestWithSite { site }| site)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_runtime::changes::MAX_CACHED_AGE;

    async fn ask(cache: &DeskAnswerCache, answer: Result<u32, ApiError>) -> Result<u32, ApiError> {
        let key = ("find_site_config", Bytes::from_static(br#"{"site":"shop"}"#));
        let answer = answer.map(|number| Arc::new(number) as DecodedAnswer);
        let answer = get_or_fetch_answer(cache, key, async { answer }).await?;
        Ok(*answer.downcast_ref().unwrap())
    }

    fn unavailable() -> Result<u32, ApiError> {
        Err(ApiError::unavailable("no desk answers"))
    }

    #[test]
    fn callers_share_a_fetch_until_it_ends_or_a_change_arrives() {
        let feed = ChangeFeed::default();
        let fetches = RunningFetches::default();
        let join = || {
            let fetch: AnswerFetch = Box::pin(async { Err(ApiError::OwnedByOtherNode) });
            fetches.join_or_start(&feed, (API_KEY_CALL, Bytes::new()), fetch)
        };

        let first = join();
        assert!(join().ptr_eq(&first));

        feed.mark_changed(&"shop".parse().unwrap(), SignIns);
        let second = join();
        assert!(!second.ptr_eq(&first));

        assert!(join().now_or_never().is_some());
        assert!(!join().ptr_eq(&second));
    }

    #[tokio::test(start_paused = true)]
    async fn stale_answers_are_used_while_desk_is_unavailable() {
        let cache = ChangeCache::new(&ChangeFeed::default(), &[Settings], MAX_CACHED);
        assert!(ask(&cache, unavailable()).await.is_err());
        assert_eq!(ask(&cache, Ok(1)).await, Ok(1));
        assert_eq!(ask(&cache, Ok(2)).await, Ok(1), "the cached answer is fresh");

        tokio::time::advance(MAX_CACHED_AGE).await;
        assert_eq!(ask(&cache, unavailable()).await, Ok(1));
        assert_eq!(ask(&cache, Ok(2)).await, Ok(2));

        tokio::time::advance(MAX_STALE_AGE).await;
        assert!(ask(&cache, unavailable()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn rejected_answer_does_not_return_while_desk_is_unavailable() {
        let cache = ChangeCache::new(&ChangeFeed::default(), &[Settings], MAX_CACHED);
        ask(&cache, Ok(1)).await.unwrap();
        tokio::time::advance(MAX_CACHED_AGE).await;

        let deleted = || Err(ApiError::NotFound("site".into()));
        assert_eq!(ask(&cache, deleted()).await, deleted());

        assert!(ask(&cache, unavailable()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_change_of_its_site_outdates_an_answer() {
        let feed = ChangeFeed::default();
        let cache = ChangeCache::new(&feed, &[Settings], MAX_CACHED);
        ask(&cache, Ok(1)).await.unwrap();

        feed.mark_changed(&"other".parse().unwrap(), Settings);
        assert_eq!(ask(&cache, Ok(2)).await, Ok(1));

        feed.mark_changed(&"shop".parse().unwrap(), Settings);
        assert_eq!(ask(&cache, unavailable()).await, Ok(1), "no desk answers");
        assert_eq!(ask(&cache, Ok(2)).await, Ok(2));
    }
}
