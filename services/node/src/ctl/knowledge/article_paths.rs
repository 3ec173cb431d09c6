//! Finds the Markdown files of a folder, and reads each one's language and slug from its path.
//! It knows the layouts of Docusaurus and Hugo.

use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::language::Language;
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_desk_core::knowledge::articles::{folder_category, make_slug};
use frontdesk_runtime::WithPath as _;
use std::path::{Path, PathBuf};

const DOCUSAURUS_TRANSLATIONS: &str = "/docusaurus-plugin-content-docs/current/";
/// The files that mark the root of a project, and the folder with its pages.
const PROJECT_LAYOUTS: [(&[&str], &str); 2] = [
    (&["docusaurus.config.js", "docusaurus.config.ts", "docusaurus.config.mjs"], "docs/"),
    (&["hugo.toml", "hugo.yaml", "config.toml", "config.yaml", "config/_default"], "content/"),
];

pub(crate) struct ArticlePlace {
    pub(crate) language: String,
    pub(crate) slug: String,
    pub(crate) category: String,
}

impl ArticlePlace {
    /// `None` for a file outside the pages of a project, such as its blog or its theme.
    pub(crate) fn of_file(root: &Path, file: &Path) -> Option<Self> {
        let path = file.strip_prefix(root).ok()?.with_extension("");
        let path = path.to_str()?;
        if let Some((locale, page)) = path.split_once(DOCUSAURUS_TRANSLATIONS) {
            return Some(Self::of_page(&format!("{}/{page}", locale.rsplit('/').next()?)));
        }

        path.strip_prefix(find_pages_folder(root)).map(Self::of_page)
    }

    /// `path` has no file ending.
    pub(crate) fn of_page(path: &str) -> Self {
        let by_folder =
            path.split_once('/').and_then(|(tag, rest)| Some((read_language(tag)?, rest)));
        let by_name =
            path.rsplit_once('.').and_then(|(rest, tag)| Some((read_language(tag)?, rest)));
        let (language, path) = by_folder.or(by_name).unwrap_or(("en", path));

        let unnumbered = path.split_once('-').filter(|(number, _)| number.parse::<u8>().is_ok());
        let category = folder_category(unnumbered.map_or(path, |(_, rest)| rest));
        let name = path.trim_end_matches("/index").trim_end_matches("/_index");
        Self { language: language.into(), slug: make_unique_slug(name), category }
    }
}

/// Empty unless `root` is a project.
fn find_pages_folder(root: &Path) -> &'static str {
    let layout = PROJECT_LAYOUTS.iter().find(|(marks, pages)| {
        root.join(pages).is_dir() && marks.iter().any(|mark| root.join(mark).exists())
    });
    layout.map_or("", |(_, pages)| pages)
}

/// The page's first folder, if its name is taken for a language.
pub(crate) fn find_language_folder<'p>(root: &Path, file: &'p Path) -> Option<&'p str> {
    let path = file.strip_prefix(root).ok()?.to_str()?;
    let (folder, _) = path.strip_prefix(find_pages_folder(root))?.split_once('/')?;
    read_language(folder).map(|_| folder)
}

/// Accepts `de`, `pt-BR` and `zh-Hans`, but not `my-account`.
fn read_language(tag: &str) -> Option<&str> {
    let mut parts = tag.split(['-', '_']);
    let code = parts.next().filter(|code| code.len() == 2 && code.parse::<Language>().is_ok())?;
    let is_variant = |part: &str| {
        part.len() == 2 || ["hans", "hant", "latn", "cyrl", "419"].contains(&&*part.to_lowercase())
    };
    parts.all(is_variant).then_some(code)
}

/// A checksum stands for the letters that a slug cannot hold.
fn make_unique_slug(path: &str) -> String {
    let slug = make_slug(path);
    let count_letters = |text: &str| text.matches(char::is_alphanumeric).count();
    if count_letters(&slug) == count_letters(&fold_words(path)) {
        return slug;
    }
    format!("{slug}-{:08x}", hash_bytes(path.as_bytes()) as u32).trim_start_matches('-').into()
}

/// Generators also look in the folders above the file and in `static`, and need no file ending.
/// The result is always inside `root`, which must be canonical.
pub(crate) fn find_linked_file(root: &Path, file: &Path, address: &str) -> Option<PathBuf> {
    let name = address.trim_start_matches("@site").trim_matches('/').replace("%20", " ");
    let file = file.canonicalize().ok()?;
    let above = file.ancestors().skip(1).take_while(|folder| folder.starts_with(root));
    let mut folders = Vec::from_iter(above.map(Path::to_path_buf));
    if address.starts_with('/') {
        folders.reverse();
    }
    folders.push(root.join("static"));

    let endings = ["", ".md", ".mdx", "/index.md", "/index.mdx", "/_index.md"];
    let guesses = folders
        .iter()
        .flat_map(|folder| endings.map(|ending| folder.join(format!("{name}{ending}"))));
    guesses
        .filter_map(|guess| guess.canonicalize().ok())
        .find(|path| path.starts_with(root) && path.is_file())
}

pub(crate) fn report_left_out(file: &Path, what: &str) {
    eprintln!("{}: left out {what}", file.display());
}

/// Follows no symbolic link, which could publish any file of this machine.
pub(crate) fn list_markdown_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(folder).with_path(folder)? {
        let entry = entry.with_path(folder)?;
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        let kind = entry.file_type().with_path(&path)?;
        let is_partial = name.starts_with('_') && !name.starts_with("_index.");

        match name.rsplit_once('.').map_or("", |(_, ending)| ending) {
            _ if name.starts_with('.') || name == "node_modules" => {}
            _ if kind.is_symlink() => report_left_out(&path, "as a symbolic link"),
            _ if is_partial || name == "README.md" => report_left_out(&path, "because of its name"),
            _ if kind.is_dir() => paths.extend(list_markdown_files(&path)?),
            "md" | "mdx" | "markdown" if kind.is_file() => paths.push(path),
            "html" | "rst" | "adoc" | "org" => report_left_out(&path, "because it is not Markdown"),
            _ => {}
        }
    }
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_gives_language_slug_and_category() {
        for (path, expected) in [
            ("refunds.md", ["en", "refunds", ""]),
            ("my-account/delete.mdx", ["en", "my-account-delete", "My account"]),
            ("pt-BR/01-orders/index.md", ["pt", "01-orders", "Orders"]),
            ("orders/_index.de.md", ["de", "orders", "Orders"]),
            ("i18n/zh-Hans/docusaurus-plugin-content-docs/current/a/b.md", ["zh", "a-b", "A"]),
        ] {
            let root = Path::new("/help");
            let place = ArticlePlace::of_file(root, &root.join(path)).unwrap();
            assert_eq!([place.language, place.slug, place.category], expected);
        }
    }

    #[test]
    fn long_and_chinese_paths_keep_different_slugs() {
        let folder = "folder/".repeat(12);

        assert_ne!(make_unique_slug("退款"), make_unique_slug("发货"));
        assert_ne!(
            make_unique_slug(&format!("{folder}a")),
            make_unique_slug(&format!("{folder}b"))
        );
    }
}
