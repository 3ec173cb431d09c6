//! Decides whether a download is the file that the old desk has announced. A server may answer with
//! status 200 and something else, such as its sign-in page, an error in JSON, or half of the file.

use frontdesk_conversation::content::files::file_type::FileTypeDetector;
use frontdesk_proto::v1;

/// Enough to tell a text from other content.
const HEAD_BYTES: usize = 1024;
/// A file with one of these types or endings is never a text.
const BINARY_TYPES: [&str; 5] =
    ["image/", "audio/", "video/", "application/pdf", "application/zip"];
const BINARY_ENDINGS: [&str; 16] = [
    "pdf", "png", "jpg", "jpeg", "gif", "webp", "heic", "zip", "docx", "xlsx", "pptx", "mp3",
    "mp4", "mov", "ogg", "wav",
];
const MARKUP_ENDINGS: [&str; 5] = ["htm", "html", "xhtml", "xml", "svg"];
const WEB_PAGE_TAGS: [&str; 6] = ["<!doctype html", "<html", "<head", "<body", "<form", "<script"];

/// The reason reaches the report, so it must not name the file.
pub(super) fn check_download(
    stated: &v1::ImportedFile,
    content: &[u8],
) -> Result<(), &'static str> {
    let has_size = stated.size_bytes != 0;
    // Customers do send web pages with the name `invoice.pdf`.
    if has_size && content.len() == stated.size_bytes as usize {
        return Ok(());
    }

    let head = &content[..content.len().min(HEAD_BYTES)];
    let mut detector = FileTypeDetector::default();
    detector.examine_chunk(head);
    let found_type = detector.media_type();
    let text = String::from_utf8_lossy(head).to_lowercase();
    let is_markup = text.trim_start_matches('\u{feff}').trim_start().starts_with('<');
    let is_web_page = is_markup && WEB_PAGE_TAGS.iter().any(|tag| text.contains(tag));

    let name = stated.name.to_lowercase();
    let ending = name.rsplit_once('.').map_or("", |(_, ending)| ending);
    let stated_type = stated.media_type.to_lowercase();
    let may_be_markup = MARKUP_ENDINGS.contains(&ending)
        || ["html", "/xml", "+xml"].iter().any(|part| stated_type.contains(part));
    let must_be_binary = BINARY_ENDINGS.contains(&ending)
        || !may_be_markup && BINARY_TYPES.iter().any(|kind| stated_type.starts_with(kind));

    if is_web_page && !may_be_markup {
        Err("its address leads to a web page, such as a sign-in page")
    } else if must_be_binary && (is_markup || found_type == "text/plain" || content.is_empty()) {
        Err("its content has another type than the old desk states")
    } else if has_size && !found_type.starts_with("image/") {
        // A picture stays, with a warning, because a server may compress it again.
        Err("its content has another size than the old desk states")
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &[u8] = b"\n<!DOCTYPE html><title>Sign in</title>";
    const PDF: &[u8] = b"%PDF-1.4 invoice";

    #[test]
    fn download_must_be_the_file_that_was_announced() {
        let cases = [
            ("invoice.pdf", "application/pdf", PDF.len(), PDF, true),
            ("invoice.pdf", "", 0, PDF, true),
            ("invoice.pdf", "application/pdf", 9_000, PDF, false),
            ("invoice.pdf", "", 0, PAGE, false),
            ("invoice.pdf", "", 0, b"".as_slice(), false),
            ("invoice.pdf", "", PAGE.len(), PAGE, true),
            ("picture", "", 0, PAGE, false),
            ("scan", "image/png", 0, br#"{"error": "expired"}"#.as_slice(), false),
            ("scan.png", "image/png", 9_000, b"\x89PNG".as_slice(), true),
            ("logo", "image/svg+xml", 0, b"<svg></svg>".as_slice(), true),
            ("saved.html", "text/html", 0, PAGE, true),
            ("saved.html", "text/html", 9_000, PAGE, false),
        ];
        for (name, media_type, size, content, is_accepted) in cases {
            let stated = v1::ImportedFile {
                name: name.into(),
                media_type: media_type.into(),
                size_bytes: size as u32,
                ..Default::default()
            };

            assert_eq!(check_download(&stated, content).is_ok(), is_accepted, "{stated:?}");
        }
    }
}
