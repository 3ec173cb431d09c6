//! Reads a folder of Markdown files such as `de/refunds.md`. Files with one path are one article.

use super::article_front_matter::{FileAudience, split_front_matter};
use super::article_paths::{ArticlePlace, list_markdown_files, report_left_out};
use crate::ctl::error::CtlError;
use frontdesk_core::ids::ArticleId;
use frontdesk_desk_core::knowledge::articles::{Article, ArticleText, PortableMarkdown};
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::{Path, PathBuf};

#[derive(Default)]
pub(crate) struct ArticleFolder {
    /// By slug, each with the files of its texts.
    pub(crate) articles: BTreeMap<String, (Article, Vec<PathBuf>)>,
    pub(crate) ignored_keys: BTreeSet<String>,
    /// The files with `audience: public`. Only they can open an article for staff.
    pub(crate) declared_public: BTreeSet<PathBuf>,
    /// The files with `draft: false`. Only they can publish a draft.
    pub(crate) declared_published: BTreeSet<PathBuf>,
}

impl ArticleFolder {
    /// Prints all problems, and fails if there is one.
    pub(crate) fn read(root: &Path, harmless_keys: &[String]) -> Result<Self, CtlError> {
        let file = root.display().to_string();
        let paths =
            list_markdown_files(root).map_err(|error| CtlError::Usage(error.to_string()))?;
        let mut pages = Vec::new();
        for path in paths {
            match ArticlePlace::of_file(root, &path) {
                Some(place) => pages.push((path, place)),
                None => report_left_out(&path, "because it is outside the project's pages"),
            }
        }

        // With `--prune`, a wrong path must not delete every article.
        if pages.is_empty() {
            return Err(CtlError::Usage(format!("{file} has no Markdown files")));
        }

        pages.sort_by_cached_key(|(path, place)| (place.language != "en", path.clone()));
        let mut folder = Self::default();
        let mut problems = 0;
        for (path, place) in pages {
            if let Err(problem) = folder.add_file(&path, place, harmless_keys) {
                eprintln!("{}: {problem}", path.display());
                problems += 1;
            }
        }
        if problems == 0 { Ok(folder) } else { Err(CtlError::Document { file, problems }) }
    }

    fn add_file(
        &mut self,
        path: &Path,
        place: ArticlePlace,
        harmless_keys: &[String],
    ) -> Result<(), Box<dyn Error>> {
        let content = frontdesk_runtime::text_file::read_text_file(path)?;
        let (front, source) = split_front_matter(&content, harmless_keys)?;
        if front.audience == Some(FileAudience::Public) {
            self.declared_public.insert(path.into());
        }
        if front.draft == Some(false) {
            self.declared_published.insert(path.into());
        }
        let portable = PortableMarkdown::from_source(source);
        if !portable.left_out.is_empty() {
            report_left_out(path, &Vec::from_iter(portable.left_out).join(", "));
        }

        let ArticlePlace { language, slug, category } = place;
        let mut body = portable.text.as_str();
        let mut title = front.title.as_deref().unwrap_or(&slug);
        if let (None, Some(heading)) = (&front.title, body.trim_start().strip_prefix("# ")) {
            (title, body) = heading.split_once('\n').unwrap_or((heading, ""));
            title = title.split(" {#").next().unwrap_or(title);
        }

        let text = ArticleText {
            category: front.category.unwrap_or(category),
            short_answer: front.short_answer,
            examples: front.examples,
            draft: front.draft == Some(true) || front.unlisted || body.trim().is_empty(),
            ..ArticleText::new(language.parse()?, title, body)
        };

        let empty = Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), &slug, Vec::new());
        let (mut article, mut paths) = self.articles.remove(&slug).unwrap_or((empty, Vec::new()));
        if let Some(twin) = article.texts.iter().position(|other| other.language == text.language) {
            let other = paths[twin].display();
            return Err(format!("{other} has the slug {slug} too; rename one of the files").into());
        }

        let position = if front.original { 0 } else { paths.len() };
        article.texts.insert(position, text);
        paths.insert(position, path.into());
        article.staff_only |= front.audience == Some(FileAudience::Staff);
        article.needs_no_action |= front.needs_no_action;
        article.pages.extend(front.pages);
        article.trim_and_check()?;
        self.articles.insert(slug, (article, paths));
        self.ignored_keys.extend(front.unknown.into_keys());
        Ok(())
    }
}
