//! Converts articles.

use frontdesk_core::ids::ArticleId;
use frontdesk_core::language::InvalidLanguage;
use frontdesk_desk_core::knowledge::articles::{Article, ArticleText};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;

/// Without `with_content`, the texts have only what a list shows.
pub fn article_to_proto(article: &Article, with_content: bool) -> v1::Article {
    let content = |text: &str| if with_content { text.to_owned() } else { String::new() };
    let texts = article.texts.iter().map(|text| v1::ArticleText {
        language: text.language.to_string(),
        title: text.title.clone(),
        category: text.category.clone(),
        body: content(&text.body),
        short_answer: content(&text.short_answer),
        examples: if with_content { text.examples.clone() } else { Vec::new() },
        draft: text.draft,
        out_of_date: text.out_of_date,
    });

    v1::Article {
        article_id: article.id.to_string(),
        slug: article.slug.clone(),
        staff_only: article.staff_only.then_some(true),
        needs_no_action: article.needs_no_action,
        position: article.position,
        pages: article.pages.clone(),
        texts: texts.collect(),
        version: article.version,
        updated_at: Some(timestamp_to_proto(article.updated_at)),
        author_name: article.author_name.clone(),
        source_url: article.source_url.clone().unwrap_or_default(),
    }
}

/// Ignores the fields that are output only.
pub fn article_from_proto(id: ArticleId, article: v1::Article) -> Result<Article, InvalidLanguage> {
    let mut texts = Vec::new();
    for text in article.texts {
        texts.push(ArticleText {
            language: text.language.parse()?,
            title: text.title,
            category: text.category,
            body: text.body,
            short_answer: text.short_answer,
            examples: text.examples,
            draft: text.draft,
            out_of_date: text.out_of_date,
        });
    }
    let v1::Article { slug, staff_only, needs_no_action, pages, version, .. } = article;
    Ok(Article {
        staff_only: staff_only.unwrap_or(false),
        needs_no_action,
        position: article.position,
        pages,
        version,
        ..Article::new(id, &slug, texts)
    })
}
