//! Stores imported articles with their pictures. It never undoes the team's own edits and deletions.

use super::derived_ids::derive_uuid;
use super::importer::{Importer, import_result};
use crate::knowledge::articles::withdrawals::next_version_statements;
use crate::shared::error::DeskError;
use crate::shared::readable_slug::make_article_slug;
use crate::sites::images::store_image_up_to;
use frontdesk_core::ids::{ArticleId, slug_problem};
use frontdesk_core::language::Language;
use frontdesk_desk_core::knowledge::articles::{
    Article, PICTURE_PATH, address_path, make_slug, replace_address,
};
use frontdesk_desk_core::sites::images::ImageId;
use frontdesk_desk_rpc::convert::articles::article_from_proto;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;

/// The author of a version that a later import may replace.
const IMPORT_AUTHOR: &str = "Import";
/// No browser shrinks these pictures, so they may be larger than an upload.
const MAX_PICTURE_BYTES: usize = 2 * 1024 * 1024;
const MAX_OLD_PATHS: usize = 100;
const MAX_PATH_BYTES: usize = 2_000;

impl Importer<'_> {
    pub(super) async fn import_article(
        &self,
        given: v1::ImportedArticle,
    ) -> Result<v1::ImportResult, ApiError> {
        let mut article = self.read_article(&given)?;
        let finding = self.context.desk.store.find_article(&self.site.id, article.id);
        let latest = finding.await?;
        if latest.as_ref().is_some_and(|latest| latest.author_name != IMPORT_AUTHOR) {
            return Ok(import_result(ImportOutcome::Exists, article.id));
        }
        if latest.is_none()
            && self.context.desk.store.was_article_deleted(&self.site.id, article.id).await?
        {
            return Ok(import_result(ImportOutcome::Erased, article.id));
        }

        let mut warnings = self.copy_pictures(&mut article, &given.pictures).await?;
        let files = (given.pictures.len() - warnings.len()) as u32;
        warnings
            .extend(article.cut_to_limits().iter().map(|field| format!("{field} was shortened")));
        let is_from_export = article.slug == given.external_id;
        article.slug = match &latest {
            Some(latest) => latest.slug.clone(),
            None => self.choose_free_slug(&article).await?,
        };
        // An export identifies an article by its slug.
        if is_from_export
            && slug_problem(&given.external_id).is_none()
            && article.slug != given.external_id
        {
            return Ok(import_result(ImportOutcome::Exists, ""));
        }
        article.trim_and_check().map_err(|bad| ApiError::field_problem(bad.field, &bad.reason))?;

        let outcome = match &latest {
            Some(old) if old.has_same_content(&article) && old.old_paths == article.old_paths => {
                return Ok(import_result(ImportOutcome::Exists, article.id));
            }
            Some(_) => ImportOutcome::Updated,
            None => ImportOutcome::Imported,
        };
        let latest = latest.unwrap_or_else(|| Article::new(article.id, "", Vec::new()));
        article.version = latest.version + 1;
        self.store_article(&latest, &article).await?;
        Ok(v1::ImportResult { warnings, files, ..import_result(outcome, article.id) })
    }

    fn read_article(&self, given: &v1::ImportedArticle) -> Result<Article, ApiError> {
        if given.external_id.is_empty() {
            return Err(ApiError::invalid_field("external_id", "is missing"));
        }

        let mut sent = given.article.clone().unwrap_or_default();
        for text in &mut sent.texts {
            let language = Language::from_tag(&text.language);
            text.language = language.as_ref().map_or(self.main_language(), Language::as_str).into();
        }
        let id = ArticleId::from_uuid(derive_uuid(&self.site.id, "article", &given.external_id));
        let article = article_from_proto(id, sent)
            .map_err(|_| ApiError::invalid_field("language", "must be a code such as de"))?;

        let paths = given.old_paths.iter().map(|old| address_path(old).trim_end_matches('/'));
        let paths = paths.filter(|path| (1..=MAX_PATH_BYTES).contains(&path.len()));
        Ok(Article {
            old_paths: BTreeSet::from_iter(paths.take(MAX_OLD_PATHS).map(String::from)),
            updated_at: self.author.at,
            author_name: IMPORT_AUTHOR.into(),
            ..article
        })
    }

    pub(super) fn main_language(&self) -> &str {
        self.site.languages.first().map_or("en", Language::as_str)
    }

    /// Returns a warning for each picture that keeps its old address.
    async fn copy_pictures(
        &self,
        article: &mut Article,
        pictures: &[v1::ImportedFile],
    ) -> Result<Vec<String>, ApiError> {
        let mut warnings = Vec::new();
        for (index, picture) in pictures.iter().enumerate() {
            match self.copy_picture(picture).await {
                Ok(id) => {
                    let address = format!("{PICTURE_PATH}{id}");
                    for text in &mut article.texts {
                        text.body = replace_address(&text.body, &picture.url, &address);
                    }
                }
                Err(error) if error.is_retryable() => return Err(error),
                Err(error) => warnings.push(format!("pictures[{index}] was not copied: {error}")),
            }
        }
        Ok(warnings)
    }

    async fn copy_picture(&self, picture: &v1::ImportedFile) -> Result<ImageId, ApiError> {
        let content = self.files.read_file(picture).await?.to_vec();
        Ok(store_image_up_to(MAX_PICTURE_BYTES, &self.context.desk, &self.site.id, content).await?)
    }

    async fn choose_free_slug(&self, article: &Article) -> Result<String, DeskError> {
        let slug = match slug_problem(&article.slug) {
            None => article.slug.clone(),
            Some(_) => make_article_slug(article),
        };
        let count =
            sql!("SELECT count(*) FROM articles WHERE site = $1 AND slug = $2", self.site.id, slug);
        if self.context.desk.store.fetch_one(count, Row::read::<u32>).await? == 0
            && !slug.is_empty()
        {
            return Ok(slug);
        }

        let unique = format!("{}-{:.8}", make_slug(&slug), article.id.to_string());
        Ok(unique.trim_start_matches('-').into())
    }

    async fn store_article(&self, latest: &Article, article: &Article) -> Result<(), DeskError> {
        let articles = &self.targets.articles;
        let site = &self.site.id;
        if article.version == 1 {
            articles.check_room_for_another_article(site).await?;
        }
        articles.check_room_for_articles(site).await?;
        articles.check_room_for_languages(site, article).await?;

        articles.store.transaction(next_version_statements(site, latest, article)).await?;
        Ok(())
    }
}
