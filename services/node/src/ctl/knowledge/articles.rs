//! `frontdesk ctl apply FOLDER`: makes a site's articles equal to a folder of Markdown files.

use super::article_folder::ArticleFolder;
use super::article_languages::check_language_folders;
use super::article_paths::{ArticlePlace, find_linked_file, report_left_out};
use crate::cli::{ApplyArgs, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::confirmation::confirm_destruction;
use crate::ctl::printing::output::print_answer;
use crate::shared::plural::format_count;
use frontdesk_desk::predict_image_id;
use frontdesk_desk_core::knowledge::articles::{
    Article, ArticleText, PICTURE_PATH, find_addresses, replace_address,
};
use frontdesk_desk_core::sites::images::MAX_IMAGE_BYTES;
use frontdesk_desk_rpc::convert::articles::{article_from_proto, article_to_proto};
use frontdesk_proto::client_errors::grpc_retry_delay;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use frontdesk_runtime::WithPath as _;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tonic::{Code, Status};

const NOT_IN_FOLDER: &str = "it is not in the folder";
const MAX_PACED_ATTEMPTS: usize = 20;

pub(crate) async fn apply_article_folder(
    api: &ApiClient,
    output: OutputFormat,
    root: &Path,
    args: &ApplyArgs,
) -> Result<(), CtlError> {
    let mut folder = ArticleFolder::read(root, &args.ignored_keys)?;
    check_language_folders(root, &folder)?;
    for key in folder.ignored_keys.iter().filter(|key| !args.ignored_keys.contains(key)) {
        eprintln!("warning: the key {key:?} of the front matter is ignored");
    }

    let mut stored_ids = list_ids_by_slug(api).await?;
    let staying = stored_ids.keys().filter(|_| !args.prune);
    let slugs = BTreeSet::from_iter(folder.articles.keys().chain(staying).cloned());
    if args.prune && !args.dry_run && !args.yes {
        let deleted = stored_ids.keys().filter(|slug| !slugs.contains(*slug));
        let texts =
            Vec::from_iter(deleted.map(|slug| format!("the article {slug} with all its versions")));
        if !texts.is_empty() {
            confirm_destruction(&texts)?;
        }
    }

    let mut changes = Vec::new();
    let mut consequences = Vec::new();
    for (slug, (mut article, paths)) in std::mem::take(&mut folder.articles) {
        let rejection = |error| CtlError::Usage(format!("stopped at the article {slug}: {error}"));
        for (text, path) in article.texts.iter_mut().zip(&paths) {
            replace_file_addresses(api, args, root, path, &slugs, &mut text.body)
                .await
                .map_err(rejection)?;
        }

        let stored = load_article(api, stored_ids.remove(&slug)).await.map_err(rejection)?;
        let earlier = stored.as_ref().map(|(_, stored)| stored);
        if let Some(earlier) = earlier {
            consequences.extend(keep_hidden(&mut article, &paths, earlier, &folder));
        }
        for text in article.public_texts() {
            if earlier.is_none_or(|it| it.public_texts().all(|old| old.language != text.language)) {
                consequences.push(format!("publishes: {slug} in {}", text.language));
            }
        }
        let sign = apply_article(api, args, article, stored).await.map_err(rejection)?;
        changes.extend(sign.map(|sign| format!("{sign} {slug}")));
    }

    while args.prune
        && let Some((slug, article_id)) = stored_ids.pop_first()
    {
        if !args.dry_run {
            call_paced(api, v1::DeleteArticleRequest { article_id }).await?;
        }
        changes.push(format!("- {slug}"));
    }

    let kept: Vec<String> = stored_ids.into_keys().collect();
    let answer =
        serde_json::json!({ "changes": changes, "consequences": consequences, "kept": kept });
    print_answer(output, &answer, |_| {
        changes.iter().for_each(|change| println!("{change}"));
        consequences.iter().for_each(|consequence| println!("! {consequence}"));
        kept.iter().for_each(|slug| println!("  kept {slug}; --prune deletes it"));
        let outcome = if args.dry_run { "found, not applied" } else { "applied" };
        println!("{} {outcome}", format_count(changes.len(), "change"));
    })
}

/// The stored article with its id, if there is an id.
async fn load_article(
    api: &ApiClient,
    id: Option<String>,
) -> Result<Option<(String, Article)>, Box<dyn Error>> {
    let Some(article_id) = id else { return Ok(None) };
    let latest = v1::GetArticleRequest { article_id: article_id.clone(), version: 0 };
    let latest = call_paced(api, latest).await?;
    let stored = article_from_proto(article_id.parse()?, latest)?;
    Ok(Some((article_id, stored)))
}

/// A file that says nothing about its readers must not publish what somebody has hidden. Returns a
/// line for each such text.
fn keep_hidden(
    article: &mut Article,
    paths: &[PathBuf],
    stored: &Article,
    folder: &ArticleFolder,
) -> Vec<String> {
    let slug = &stored.slug;
    let mut lines = Vec::new();
    let is_declared_public = paths.iter().any(|path| folder.declared_public.contains(path));
    if stored.staff_only && !article.staff_only && !is_declared_public {
        article.staff_only = true;
        lines.push(format!(
            "withheld: {slug} stays for staff; to publish it, write `audience: public`"
        ));
    }

    for (text, path) in article.texts.iter_mut().zip(paths) {
        // An empty file was a draft without anybody deciding so.
        let is_hidden =
            |old: &ArticleText| old.language == text.language && old.draft && !old.body.is_empty();
        if !text.draft
            && stored.texts.iter().any(is_hidden)
            && !folder.declared_published.contains(path)
        {
            text.draft = true;
            let file = path.display();
            lines.push(format!(
                "withheld: {file} stays a draft; to publish it, write `draft: false`"
            ));
        }
    }
    lines
}

/// Returns the sign of the change, if there is one.
async fn apply_article(
    api: &ApiClient,
    args: &ApplyArgs,
    mut article: Article,
    stored: Option<(String, Article)>,
) -> Result<Option<char>, Box<dyn Error>> {
    let Some((article_id, stored)) = stored else {
        if !args.dry_run {
            let article = Some(article_to_proto(&article, true));
            call_paced(api, v1::CreateArticleRequest { article, ..Default::default() }).await?;
        }
        return Ok(Some('+'));
    };

    for earlier in &stored.texts {
        match article.texts.iter_mut().find(|text| text.language == earlier.language) {
            Some(text) => text.out_of_date = earlier.out_of_date,
            None if args.prune => {}
            None => article.texts.push(earlier.clone()),
        }
    }

    let is_changed = !article.has_same_content(&stored);
    if is_changed && !args.dry_run {
        // Without the field, the server would keep an article for staff hidden.
        let staff_only = Some(article.staff_only);
        let article = Some(v1::Article { staff_only, ..article_to_proto(&article, true) });
        call_paced(api, v1::UpdateArticleRequest { article_id, article }).await?;
    }
    Ok(is_changed.then_some('~'))
}

/// Uploads the pictures that a file shows, and turns its links to other files into slugs.
async fn replace_file_addresses(
    api: &ApiClient,
    args: &ApplyArgs,
    root: &Path,
    file: &Path,
    slugs: &BTreeSet<String>,
    body: &mut String,
) -> Result<(), Box<dyn Error>> {
    let root = root.canonicalize().with_path(root)?;
    for address in BTreeSet::from_iter(find_addresses(body)) {
        let (name, anchor) = address.split_at(address.find('#').unwrap_or(address.len()));
        if name.is_empty()
            || name.contains(':')
            || name.starts_with("//")
            || name.starts_with(PICTURE_PATH)
        {
            continue;
        }

        let target = find_linked_file(&root, file, name);
        let replacement = match name.to_lowercase().rsplit('.').next() {
            Some("png" | "jpg" | "jpeg" | "webp" | "gif" | "svg") => {
                upload_picture(api, args, target).await?
            }
            _ => {
                let place = target.and_then(|target| ArticlePlace::of_file(&root, &target));
                // A translation may link to a page that exists only in the original.
                let by_name =
                    || ArticlePlace::of_page(name.trim_end_matches(".md").trim_matches('/'));
                let slug = place.unwrap_or_else(by_name).slug;
                if slugs.contains(&slug) {
                    Ok(slug + anchor)
                } else if name.ends_with(".md") {
                    // Deleting one article must not change those that link to it.
                    eprintln!("{}: the link to {name} leads to no article", file.display());
                    Ok(slug + anchor)
                } else {
                    Err(NOT_IN_FOLDER.into())
                }
            }
        };
        match replacement {
            Ok(replacement) => *body = replace_address(body, &address, &replacement),
            Err(reason) => report_left_out(file, &format!("the target of {name}: {reason}")),
        }
    }
    Ok(())
}

/// The inner result has the picture's new address, or the reason why it is left out.
async fn upload_picture(
    api: &ApiClient,
    args: &ApplyArgs,
    file: Option<PathBuf>,
) -> Result<Result<String, String>, Box<dyn Error>> {
    let Some(file) = file else { return Ok(Err(NOT_IN_FOLDER.into())) };
    let content = std::fs::read(&file).with_path(&file)?;
    let ending = file.extension().unwrap_or_default().to_ascii_lowercase();
    if ending == "gif" || ending == "svg" || content.len() > MAX_IMAGE_BYTES {
        return Ok(Err("it is no PNG, JPEG or WebP file of at most 256 KiB".into()));
    }

    // Anybody can load an uploaded picture, and a dry run must publish nothing.
    if args.dry_run {
        return Ok(Ok(format!("{PICTURE_PATH}{}", predict_image_id(content)?)));
    }

    let uploaded = call_paced(api, v1::UploadImageRequest { content }).await?;
    Ok(Ok(format!("{PICTURE_PATH}{}", uploaded.image_id)))
}

async fn list_ids_by_slug(api: &ApiClient) -> Result<BTreeMap<String, String>, CtlError> {
    let mut ids = BTreeMap::new();
    let mut request = v1::ListArticlesRequest::default();
    loop {
        let page = call_paced(api, request.clone()).await?;
        ids.extend(page.articles.into_iter().map(|article| (article.slug, article.article_id)));
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok(ids);
        }
    }
}

/// Waits whenever the caller's rate limit is reached.
pub(crate) async fn call_paced<R: UnaryRequest + Clone>(
    api: &ApiClient,
    request: R,
) -> Result<R::Answer, CtlError> {
    let delay = |status: Status| grpc_retry_delay(&status).unwrap_or(Duration::from_secs(1));
    for _ in 1..MAX_PACED_ATTEMPTS {
        match api.call(request.clone()).await {
            Err(status) if status.code() == Code::ResourceExhausted => {
                tokio::time::sleep(delay(status)).await;
            }
            answer => return Ok(answer?),
        }
    }
    Ok(api.call(request).await?)
}
