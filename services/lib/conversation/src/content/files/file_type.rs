//! Detects the type of a file from its content. Never trusts the type that the client claims.

/// Browsers only save a file of this type. Every file that is not known to be harmless gets it.
const DOWNLOAD_MEDIA_TYPE: &str = "application/octet-stream";

/// Office documents are ZIP archives whose first entry has one of these names.
const DOCUMENT_ENTRY_NAMES: [&str; 7] =
    ["[Content_Types].xml", "_rels/", "docProps/", "word/", "xl/", "ppt/", "mimetype"];

/// The position of the first entry's name in a ZIP archive.
const ZIP_ENTRY_NAME_OFFSET: usize = 30;

/// Text that browsers or shells might run. A file with any of these near its start is no text.
const ACTIVE_CONTENT_MARKERS: [&str; 8] =
    ["<script", "<html", "<!doctype", "<svg", "<?xml", "<iframe", "<body", "<?php"];

/// Pictures such as HEIC use the container of MP4 too, with other brands.
const FILM_BRANDS: [&str; 5] = ["iso", "mp4", "avc1", "3gp", "qt  "];

/// The number of bytes in which markup is searched for.
const HEAD_BYTES: usize = 4 * 1024;

/// Browsers skip these characters before they look for markup.
const SKIPPED_CHARACTERS: [char; 6] = ['\u{feff}', ' ', '\t', '\n', '\r', '\u{c}'];

/// Examines a file chunk by chunk.
#[derive(Default)]
pub struct FileTypeDetector {
    head: Vec<u8>,
    is_binary: bool,
    /// The bytes of a character that continues in the next chunk.
    split_character: Vec<u8>,
    /// The first characters that browsers do not skip.
    text_start: String,
}

impl FileTypeDetector {
    pub fn examine_chunk(&mut self, chunk: &[u8]) {
        self.head.extend_from_slice(&chunk[..chunk.len().min(HEAD_BYTES - self.head.len())]);
        if self.is_binary {
            return;
        }

        let bytes = [&self.split_character[..], chunk].concat();
        let text = bytes.utf8_chunks().next().map_or("", |part| part.valid());
        let rest = &bytes[text.len()..];
        let is_control = |c: char| c.is_control() && !SKIPPED_CHARACTERS.contains(&c);
        // A character has at most 4 bytes.
        if rest.len() >= 4 || text.contains(is_control) {
            self.is_binary = true;
            return;
        }

        self.split_character = rest.to_vec();
        match self.text_start.len() {
            0 => {
                self.text_start.extend(text.trim_start_matches(SKIPPED_CHARACTERS).chars().take(2))
            }
            1 => self.text_start.extend(text.chars().next()),
            _ => {}
        }
    }

    /// The media type of the complete file.
    pub fn media_type(&self) -> &'static str {
        // Only leading bytes are compared, because a crafted file can keep a parser busy.
        match self.head.as_slice() {
            [0x89, b'P', b'N', b'G', ..] => "image/png",
            [0xff, 0xd8, 0xff, ..] => "image/jpeg",
            [b'G', b'I', b'F', b'8', b'7' | b'9', b'a', ..] => "image/gif",
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => "image/webp",
            [b'%', b'P', b'D', b'F', ..] => "application/pdf",
            [b'P', b'K', 3, 4, ..] if !self.is_office_document() => "application/zip",
            _ if self.is_harmless_text() => "text/plain",
            _ => self.recording_type().unwrap_or(DOWNLOAD_MEDIA_TYPE),
        }
    }

    /// Ogg, WebM and MP4 also hold films, so the names of their tracks decide.
    fn recording_type(&self) -> Option<&'static str> {
        let has = |name: &[u8]| self.head.windows(name.len()).any(|bytes| bytes == name);
        let is_film =
            [&b"theora"[..], b"V_VP", b"V_AV1", b"V_MPEG", b"\0vide"].into_iter().any(has);
        Some(match self.head.as_slice() {
            [0x1a, 0x45, 0xdf, 0xa3, ..] if is_film => "video/webm",
            [_, _, _, _, b'f', b't', b'y', b'p', ..] if is_film => "video/mp4",
            _ if is_film => return None,
            [b'O', b'g', b'g', b'S', ..] => "audio/ogg",
            [0x1a, 0x45, 0xdf, 0xa3, ..] if has(b"A_OPUS") => "audio/webm",
            [_, _, _, _, b'f', b't', b'y', b'p', ..] if has(b"M4A ") || has(b"soun") => "audio/mp4",
            // A camera lists the tracks at the end of the file.
            [_, _, _, _, b'f', b't', b'y', b'p', brand @ ..]
                if FILM_BRANDS.iter().any(|known| brand.starts_with(known.as_bytes())) =>
            {
                "video/mp4"
            }
            [b'I', b'D', b'3', ..] | [0xff, 0xe3 | 0xf3 | 0xfb, ..] => "audio/mpeg",
            [0xff, 0xf1 | 0xf9, ..] => "audio/aac",
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'A', b'V', b'E', ..] => "audio/wav",
            [b'#', b'!', b'A', b'M', b'R', ..] => "audio/amr",
            _ => return None,
        })
    }

    fn is_office_document(&self) -> bool {
        let entry = self.head.get(ZIP_ENTRY_NAME_OFFSET..).unwrap_or_default();
        DOCUMENT_ENTRY_NAMES.iter().any(|name| entry.starts_with(name.as_bytes()))
    }

    fn is_harmless_text(&self) -> bool {
        if self.head.is_empty() || self.is_binary || !self.split_character.is_empty() {
            return false;
        }
        let searched = String::from_utf8_lossy(&self.head).to_ascii_lowercase();
        !self.text_start.starts_with('<')
            && !self.text_start.starts_with("#!")
            && !ACTIVE_CONTENT_MARKERS.iter().any(|a| searched.contains(a))
    }
}

/// For tests and fuzzing. `None` for a mere download. Panics if the answer depends on the size of
/// the chunks.
pub fn detect_media_type(bytes: &[u8]) -> Option<&'static str> {
    let [at_once, bytewise] = [usize::MAX, 1].map(|chunk_bytes| {
        let mut detector = FileTypeDetector::default();
        bytes.chunks(chunk_bytes).for_each(|chunk| detector.examine_chunk(chunk));
        detector.media_type()
    });
    assert_eq!(at_once, bytewise);
    Some(at_once).filter(|media_type| *media_type != DOWNLOAD_MEDIA_TYPE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn media_type_is_detected_from_content() {
        let png = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR";
        for (bytes, expected) in [
            (&png[..], Some("image/png")),
            (b"\xff\xd8\xff\xe0\0\x10JFIF", Some("image/jpeg")),
            (b"GIF89a\x01\0\x01\0", Some("image/gif")),
            (b"RIFF\x24\0\0\0WEBPVP8 ", Some("image/webp")),
            (b"%PDF-1.7\n", Some("application/pdf")),
            (b"PK\x03\x04\x14\0\0\0\0\0", Some("application/zip")),
            ("grüße 你好\n".as_bytes(), Some("text/plain")),
            (b"PK\x03\x04..........................[Content_Types].xml", None),
            (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", None),
            (b"OggS\0\x02OpusHead", Some("audio/ogg")),
            (b"\x1a\x45\xdf\xa3\x86A_OPUS", Some("audio/webm")),
            (b"\x1a\x45\xdf\xa3\x86A_OPUS\x85V_VP8", Some("video/webm")),
            (b"\0\0\0\x18ftypmp42mdat", Some("video/mp4")),
            (b"\0\0\0\x1cftypiso5hdlr\0soun", Some("audio/mp4")),
            (b"\0\0\0\x1cftypheic", None),
            (b"ID3\x04\0", Some("audio/mpeg")),
            (b"#!AMR\n\x3c", Some("audio/amr")),
            (b"MZ\x90\0", None),
            (b"\x7fELF\x02\x01\x01", None),
            (b"\xff\xfe\xfd", None),
            (b"nul \0 byte", None),
            (b"cut off \xc3", None),
            (b"", None),
        ] {
            assert_eq!(detect_media_type(bytes), expected, "{bytes:?}");
        }
    }

    #[test]
    fn text_is_examined_beyond_its_head() {
        let spaces = " ".repeat(HEAD_BYTES + 1);
        for (end, expected) in [("你好", Some("text/plain")), ("<b>", None), ("\0", None)] {
            assert_eq!(detect_media_type(format!("{spaces}{end}").as_bytes()), expected, "{end}");
        }
    }

    #[test]
    fn markup_and_scripts_are_mere_downloads() {
        for text in [
            "<!DOCTYPE html><p>x",
            "  \n<HTML>",
            "\u{c}<b>x",
            "\u{feff}<svg onload=alert(1)>",
            "hello <ScRiPt>alert(1)</script>",
            "#!/bin/sh\nrm -rf /",
            "<?xml version='1.0'?>",
        ] {
            assert_eq!(detect_media_type(text.as_bytes()), None, "{text}");
        }
    }
}
