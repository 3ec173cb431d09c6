//! The web pages of Frontdesk: the visitors' widget, the staff's workspace, the portal, the demo
//! shop and the handbook. `make pages` creates them in `dist`.
//!
//! An optimised binary contains these files. A debug build reads them from `dist` at each request,
//! so that a changed page shows without compiling or restarting anything. It therefore serves its
//! pages only as long as its checkout exists.
//!
//! This crate only returns files. The gateway handles routes, caching headers and the content
//! security policy.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::path::Path;
use std::time::SystemTime;

use rust_embed::RustEmbed;

#[derive(RustEmbed)]
#[folder = "dist"]
struct BuiltFiles;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebFile {
    pub bytes: Cow<'static, [u8]>,
    /// The build compresses text files, so that no request costs a compression.
    pub gzipped_bytes: Option<Cow<'static, [u8]>>,
    /// Value of `Content-Type`; text files include a charset.
    pub media_type: &'static str,
    /// A strong entity tag in quotes, derived from the contents.
    pub etag: String,
    /// The file name contains a hash of the contents, so browsers may cache the file forever. Other
    /// files must be checked again.
    pub is_immutable: bool,
}

/// Finds a file by its path without a leading slash, such as `widget/loader.js` or
/// `portal/index.html`. An empty path or one that ends with a slash means the `index.html` in that
/// folder.
pub fn find_web_file(path: &str) -> Option<WebFile> {
    let path: Cow<'_, str> = if path.is_empty() || path.ends_with('/') {
        format!("{path}index.html").into()
    } else {
        path.into()
    };
    let file = BuiltFiles::get(&path)?;
    Some(WebFile {
        etag: etag_from_hash(&file.metadata.sha256_hash()),
        media_type: media_type_for_path(&path),
        is_immutable: has_hashed_name(&path),
        bytes: file.data,
        gzipped_bytes: BuiltFiles::get(&format!("{path}.gz")).map(|file| file.data),
    })
}

/// The paths of all files in any order. Empty when the pages were not built.
pub fn web_file_paths() -> impl Iterator<Item = Cow<'static, str>> {
    BuiltFiles::iter().filter(|path| path.rsplit('.').next() != Some("gz"))
}

/// When `make pages` last wrote this file. Always `None` in a binary that contains its pages.
pub fn web_file_changed_at(path: &str) -> Option<SystemTime> {
    if cfg!(any(not(debug_assertions), feature = "embed")) {
        return None;
    }
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("dist").join(path);
    file.metadata().and_then(|metadata| metadata.modified()).ok()
}

/// The first half of the SHA-256 hash is enough to distinguish builds.
fn etag_from_hash(sha256: &[u8; 32]) -> String {
    let (half, _) = sha256.split_at(16);
    let digits = half.iter().fold(String::with_capacity(32), |mut digits, byte| {
        // Writing to a String cannot fail.
        let _ = write!(digits, "{byte:02x}");
        digits
    });
    format!("\"{digits}\"")
}

/// The build puts exactly the files with a hash in their names into `assets`.
fn has_hashed_name(path: &str) -> bool {
    path.split('/').rev().nth(1) == Some("assets")
}

/// Covers all file types that the build creates.
fn media_type_for_path(path: &str) -> &'static str {
    match path.rsplit_once('.').map(|(_, extension)| extension) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("json") => "application/json",
        Some("webmanifest") => "application/manifest+json",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("woff2") => "font/woff2",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_paths_find_nothing() {
        for path in ["nothing", "../Cargo.toml", "/etc/passwd", "widget/../../Cargo.toml", "x/"] {
            assert_eq!(find_web_file(path), None, "{path}");
        }
    }

    #[test]
    fn every_file_is_found_with_a_known_media_type() {
        for path in web_file_paths() {
            let page = find_web_file(&path).expect("listed files exist");
            assert!(!page.bytes.is_empty(), "{path} is empty");
            assert_ne!(page.media_type, "application/octet-stream", "{path}");
        }
    }

    #[test]
    fn only_a_debug_build_reads_its_files_from_disk() {
        let page = find_web_file("index.html").expect("run make pages");

        let is_from_disk = matches!(page.bytes, Cow::Owned(_));

        assert_eq!(is_from_disk, cfg!(all(debug_assertions, not(feature = "embed"))));
        assert_eq!(is_from_disk, web_file_changed_at("index.html").is_some());
    }

    #[test]
    fn folder_path_finds_its_index() {
        assert_eq!(find_web_file("portal/"), find_web_file("portal/index.html"));
        assert_eq!(find_web_file(""), find_web_file("index.html"));
    }

    #[test]
    fn etags_are_quoted_and_follow_the_bytes() {
        let mut hash = [0_u8; 32];
        let first = etag_from_hash(&hash);
        assert_eq!(first, format!("\"{}\"", "00".repeat(16)));
        hash[0] = 0xab;
        assert_eq!(etag_from_hash(&hash), format!("\"ab{}\"", "00".repeat(15)));
    }

    #[test]
    fn only_hashed_names_are_immutable() {
        assert!(has_hashed_name("assets/index-CFuxWluL.js"));
        assert!(!has_hashed_name("widget/loader.js"));
        assert!(!has_hashed_name("portal/index.html"));
        assert!(!has_hashed_name("assets"));
        assert!(!has_hashed_name("assets/deeper/index.js"));
    }
}
