//! Exports the team's canned replies and articles.

use super::page::ExportPage;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::automation::rules::RuleAction;
use frontdesk_core::language::Language;
use frontdesk_desk_core::knowledge::articles::{Article, PICTURE_PATH, replace_address};
use frontdesk_desk_rpc::convert::articles::article_to_proto;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{self, ExportRecordsResponse};
use std::sync::Arc;

/// Their translations and other actions are in the site's document.
pub(super) async fn export_canned_replies(
    call: &ApiCall,
) -> Result<ExportRecordsResponse, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let language = site.languages.first().map_or("en", Language::as_str);

    let mut page = ExportPage::default();
    for rule in site.rules.macros() {
        let messages = rule.actions.iter().filter_map(|action| match action {
            RuleAction::Message(texts) => Some(texts.text_for_language(language)),
            _ => None,
        });
        let text = Vec::from_iter(messages).join("\n\n");
        if !text.is_empty() {
            let name = rule.name.to_string();
            page.add_record(Record::CannedReply(v1::ImportedCannedReply {
                name,
                text,
                overwrite: false,
            }));
        }
    }
    Ok(page.into_response(None))
}

/// Leaves out the articles that mirror a website.
pub(super) fn export_articles(all: &[Arc<Article>], first_slug: &str) -> ExportRecordsResponse {
    let mut articles = Vec::from_iter(all);
    articles.retain(|article| article.source_url.is_none() && article.slug.as_str() >= first_slug);
    articles.sort_by(|a, b| a.slug.cmp(&b.slug));

    let mut page = ExportPage::default();
    for article in articles {
        if page.is_full() {
            return page.into_response(Some(article.slug.clone()));
        }
        add_article(&mut page, article);
    }
    page.into_response(None)
}

fn add_article(page: &mut ExportPage, article: &Article) {
    let mut content = v1::Article {
        article_id: String::new(),
        version: 0,
        updated_at: None,
        author_name: String::new(),
        ..article_to_proto(article, true)
    };

    let mut pictures = Vec::new();
    for id in article.picture_ids() {
        let url = format!("files/{id}");
        for text in &mut content.texts {
            text.body = replace_address(&text.body, &format!("{PICTURE_PATH}{id}"), &url);
        }
        page.add_file(&url, id);
        pictures.push(v1::ImportedFile { url, ..Default::default() });
    }

    page.add_record(Record::Article(v1::ImportedArticle {
        external_id: article.slug.clone(),
        article: Some(content),
        old_paths: article.old_paths.iter().cloned().collect(),
        pictures,
    }));
}
