//! Remembers the articles that the team has taken from the public, so that neither a restore nor a
//! second import publishes them again.
//!
//! The erasure log compares all facts of a site after each sign-out, and a site may have 10,000
//! articles. So its facts are not the articles themselves, but the few rows of `withdrawn_articles`.
//!
//! Publishing an article again leaves its row as it is. A backup from before the withdrawal has the
//! text that was withdrawn, for example with a wrong price, so that text must stay hidden.

use super::store::{article_version_statements, raise_revisions};
use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ArticleId, SiteId};
use frontdesk_core::language::Language;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::knowledge::articles::Article;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{DeskStoreError, Row, Statement, StoreResult, as_json};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The author of the version that hides an article again.
const RESTORE_AUTHOR: &str = "Restore";

#[derive(Serialize, Deserialize)]
struct ArticleWithdrawal {
    at: Timestamp,
    is_deleted: bool,
    staff_only: bool,
    /// The languages whose texts are no drafts afterwards.
    published: Vec<Language>,
}

impl ArticleWithdrawal {
    fn insert_statement(&self, site: &SiteId, article: ArticleId) -> Statement {
        sql!(
            "INSERT INTO withdrawn_articles AS w (site, article, withdrawn_at, withdrawal)
            VALUES ($1, $2, $3, $4) ON CONFLICT (site, article)
            DO UPDATE SET withdrawn_at = $3, withdrawal = $4 WHERE w.withdrawn_at <= $3",
            site,
            article,
            self.at,
            as_json(self),
        )
        .changing(site, ChangeTopic::Access)
    }

    /// The version that follows `restored`. `None` if that shows nothing that was withdrawn.
    fn hide_again(&self, restored: &Article) -> Option<Article> {
        let mut hidden = restored.clone();
        hidden.staff_only |= self.staff_only;
        for text in &mut hidden.texts {
            text.draft |= !self.published.contains(&text.language);
        }
        if hidden == *restored {
            return None;
        }

        hidden.version += 1;
        hidden.updated_at = self.at;
        hidden.author_name = RESTORE_AUTHOR.into();
        Some(hidden)
    }
}

/// Stores `article` as the version after `latest`.
pub(crate) fn next_version_statements(
    site: &SiteId,
    latest: &Article,
    article: &Article,
) -> Vec<Statement> {
    let mut statements = article_version_statements(site, article);
    let is_public = |language: &Language| article.public_texts().any(|it| it.language == *language);
    if latest.public_texts().any(|text| !is_public(&text.language)) {
        let withdrawal = ArticleWithdrawal {
            at: article.updated_at,
            is_deleted: false,
            staff_only: article.staff_only,
            published: article.published_texts().map(|text| text.language.clone()).collect(),
        };
        statements.push(withdrawal.insert_statement(site, article.id));
    }
    statements
}

impl DeskStore {
    pub(super) async fn delete_article(
        &self,
        site: &SiteId,
        id: ArticleId,
        at: Timestamp,
    ) -> StoreResult<()> {
        let delete = sql!("DELETE FROM articles WHERE site = $1 AND id = $2", site, id);
        let withdrawal =
            ArticleWithdrawal { at, is_deleted: true, staff_only: false, published: Vec::new() };
        let remember = withdrawal.insert_statement(site, id);
        self.transaction(vec![raise_revisions(site, 1), delete, remember]).await.map(drop)
    }

    pub(crate) async fn was_article_deleted(
        &self,
        site: &SiteId,
        id: ArticleId,
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT withdrawal FROM withdrawn_articles WHERE site = $1 AND article = $2",
            site,
            id
        );
        let found: Option<ArticleWithdrawal> = self.fetch_optional(select, Row::read_json).await?;
        Ok(found.is_some_and(|withdrawal| withdrawal.is_deleted))
    }
}

pub(crate) struct WithdrawnArticles;

#[async_trait]
impl AccessKind for WithdrawnArticles {
    fn name(&self) -> &'static str {
        "withdrawn_articles"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select =
            sql!("SELECT article, withdrawal FROM withdrawn_articles WHERE site = $1", site.id);
        let rows: Vec<(ArticleId, Value)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read_json()?))).await?;
        Ok(rows.into_iter().map(|(id, withdrawal)| (id.to_string(), withdrawal)).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, fact) in logged {
            let Ok(id) = name.parse::<ArticleId>() else { continue };
            let Some(withdrawal) = fact.new_value::<ArticleWithdrawal>() else { continue };
            withdraw_again(store, site, id, &withdrawal).await?;
        }
        Ok(())
    }
}

async fn withdraw_again(
    store: &DeskStore,
    site: &SiteId,
    id: ArticleId,
    withdrawal: &ArticleWithdrawal,
) -> StoreResult<()> {
    if withdrawal.is_deleted {
        return store.delete_article(site, id, withdrawal.at).await;
    }

    let mut statements = Vec::new();
    // After a failover, the team may have published a newer version on purpose.
    if let Some(restored) = store.find_article(site, id).await?
        && restored.updated_at <= withdrawal.at
        && let Some(hidden) = withdrawal.hide_again(&restored)
    {
        statements = article_version_statements(site, &hidden);
    }
    statements.push(withdrawal.insert_statement(site, id));

    match store.transaction(statements).await {
        // Another desk is replaying the same entry.
        Err(DeskStoreError::Taken("version")) => Ok(()),
        written => written.map(drop),
    }
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(article_withdrawal: ArticleWithdrawal);
