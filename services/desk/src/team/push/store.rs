//! The statements about subscriptions. No list may contain one whose sign-in has ended.

use crate::shared::feature_revisions::raise_feature_revision;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::ReadableQueues;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_core::team::push::{PushRecipients, PushSubscription};
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_presence_core::AgentProfile;

const MAX_DEVICES_OF_ACCOUNT: u32 = 10;
/// Keeps a list below 1 MB.
const MAX_DEVICES_FOR_PUSH: usize = 200;
const SELECT_SUBSCRIPTIONS: &str =
    "SELECT p.endpoint, p.public_key, p.auth_secret, a.role, a.profile FROM push_subscriptions p
    JOIN sign_ins s ON s.account = p.account AND s.id = p.sign_in
    JOIN accounts a ON a.id = p.account AND a.generation = s.generation
    WHERE p.site = $1 AND s.expires_at > $2 AND NOT p.is_gone";

impl DeskStore {
    /// Takes the endpoint from any other sign-in, because a browser has one user at a time.
    pub(super) async fn put_push_subscription(
        &self,
        site: &SiteId,
        account: AgentId,
        sign_in: SignInId,
        new: &PushSubscription,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO push_subscriptions (site, account, sign_in, endpoint, public_key, auth_secret)
            VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (account, sign_in)
            DO UPDATE SET endpoint = $4, public_key = $5, auth_secret = $6, is_gone = false",
            site,
            account,
            sign_in.0,
            new.endpoint,
            new.public_key,
            new.auth_secret,
        );

        let trim = sql!(
            "DELETE FROM push_subscriptions WHERE site = $1 AND account = $2
            AND sign_in <= (SELECT sign_in FROM push_subscriptions WHERE account = $2
                ORDER BY sign_in DESC LIMIT 1 OFFSET {MAX_DEVICES_OF_ACCOUNT})",
            site,
            account,
        );
        let take_endpoint = sql!(
            "DELETE FROM push_subscriptions WHERE site = $1 AND endpoint = $2",
            site,
            new.endpoint
        );
        self.transaction(vec![take_endpoint, insert, trim]).await.map(drop)
    }

    pub(crate) async fn find_push_subscriptions(
        &self,
        site: &SiteId,
        recipients: PushRecipients,
        now: Timestamp,
    ) -> StoreResult<Vec<PushSubscription>> {
        let select = match &recipients {
            PushRecipients::Agent(id) => {
                sql!("{SELECT_SUBSCRIPTIONS} AND a.id = $3", site, now, id)
            }
            PushRecipients::Queue(_) => sql!("{SELECT_SUBSCRIPTIONS}", site, now),
        };
        let found = self.fetch_all(select, |row| {
            let device = read_subscription(row)?;
            let role = row.read_name()?;
            let served = row.read_json::<AgentProfile>()?.queues;
            Ok((device, ReadableQueues::for_alerts(role, &served)))
        });

        let mut found = found.await?;
        if let PushRecipients::Queue(queue) = recipients {
            found.retain(|(_, queues)| queues.include(&queue));
        }
        Ok(found.into_iter().map(|(device, _)| device).take(MAX_DEVICES_FOR_PUSH).collect())
    }

    pub(super) async fn find_subscription_of_sign_in(
        &self,
        site: &SiteId,
        account: AgentId,
        sign_in: SignInId,
        now: Timestamp,
    ) -> StoreResult<Option<PushSubscription>> {
        let select = sql!(
            "{SELECT_SUBSCRIPTIONS} AND a.id = $3 AND s.id = $4",
            site,
            now,
            account,
            sign_in.0
        );
        self.fetch_optional(select, read_subscription).await
    }

    pub(super) async fn is_push_endpoint_gone(
        &self,
        site: &SiteId,
        endpoint: &str,
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT is_gone FROM push_subscriptions WHERE site = $1 AND endpoint = $2",
            site,
            endpoint
        );
        Ok(self.fetch_optional(select, Row::read).await?.unwrap_or(false))
    }

    /// Returns the device's agent, unless no subscription has the endpoint.
    pub(crate) async fn mark_push_endpoint_gone(
        &self,
        site: &SiteId,
        endpoint: &str,
    ) -> StoreResult<Option<AgentId>> {
        let mark = sql!(
            "UPDATE push_subscriptions SET is_gone = true WHERE site = $1 AND endpoint = $2
            RETURNING account",
            site,
            endpoint
        );
        let agent = self.fetch_optional(mark, Row::read).await?;
        self.execute(raise_feature_revision(site, "push")).await?;
        Ok(agent)
    }
}

fn read_subscription(row: &mut Row) -> StoreResult<PushSubscription> {
    Ok(PushSubscription {
        endpoint: row.read()?,
        public_key: row.read()?,
        auth_secret: row.read()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::account_store::revoke_tokens_statement;
    use crate::access::accounts::store_tests::{add_account, sample_account};
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_rpc::sign_in::NewSignIn;
    use frontdesk_desk_store::conformance::desk::add_sites;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; subscription_ends_with_its_sign_in);

    async fn subscription_ends_with_its_sign_in(desk: &mut TestDeskStore) {
        add_sites(desk, &["one"]).await;
        let mut kim = sample_account("one", 1, "a@b");
        kim.profile.queues = vec!["sales".parse().unwrap()];
        add_account(desk, &kim).await.unwrap();
        let new = NewSignIn {
            site: kim.site.clone(),
            account: kim.id,
            token_generation: 0,
            with_provider: false,
            origin: crate::tests::sign_in_origin(),
            user_agent: String::new(),
            expires_at: Timestamp::from_millis(99),
        };

        for endpoint in ["laptop", "telephone", "telephone", "lost"].map(String::from) {
            let device = PushSubscription { endpoint, public_key: vec![4], auth_secret: vec![1] };
            let sign_in = desk.add_sign_in(&new).await.unwrap();
            desk.put_push_subscription(&kim.site, kim.id, sign_in, &device).await.unwrap();
        }

        assert_eq!(desk.mark_push_endpoint_gone(&kim.site, "lost").await, Ok(Some(kim.id)));
        assert_eq!(desk.is_push_endpoint_gone(&kim.site, "lost").await, Ok(true));

        let count = async |recipients: PushRecipients, now: u64| {
            let now = Timestamp::from_millis(now);
            desk.find_push_subscriptions(&kim.site, recipients, now).await.unwrap().len()
        };
        let queue = |name: &str| PushRecipients::Queue(name.parse().unwrap());
        assert_eq!((count(queue("sales"), 0).await, count(queue("other"), 0).await), (2, 0));
        assert_eq!(count(PushRecipients::Agent(kim.id), 99).await, 0, "expired");

        for role in ["collaborator", "restricted_agent"] {
            desk.execute(sql!("UPDATE accounts SET role = $1", role)).await.unwrap();
            assert_eq!(count(queue("sales"), 0).await, 0, "{role}");
        }

        desk.execute(sql!("DELETE FROM sign_ins WHERE id = 1")).await.unwrap();
        assert_eq!(count(PushRecipients::Agent(kim.id), 0).await, 1, "signed out");
        desk.execute(revoke_tokens_statement(&kim.site, kim.id)).await.unwrap();
        assert_eq!(count(PushRecipients::Agent(kim.id), 0).await, 0, "new password");
    }
}
