//! Bounds a public image and removes its metadata, such as the place of a photo. Only its colour
//! profile and its orientation stay. It never decodes pixels.

use crate::shared::error::DeskError;
use frontdesk_core::problem;
use img_parts::jpeg::{Jpeg, markers};
use img_parts::{Bytes, DynImage, ImageEXIF as _};

/// A browser needs 4,096 × 4,096 × 4 bytes = 64 MiB to show the largest image.
const MAX_SIDE_PIXELS: usize = 4_096;
const KEPT_PNG_CHUNKS: &[u8] = b"IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP acTL fcTL fdAT";
const KEPT_WEBP_CHUNKS: &[u8] = b"VP8  VP8L VP8X ALPH ICCP ANIM ANMF";
const ORIENTATION_TAG: usize = 0x0112;

pub(super) fn clean_image(content: Vec<u8>, max_bytes: usize) -> Result<Vec<u8>, DeskError> {
    let invalid = |problem: &str| DeskError::InvalidValue(problem::invalid_image(problem));
    if content.len() > max_bytes {
        return Err(invalid(&format!("is larger than {} KiB", max_bytes / 1024)));
    }
    let unreadable = || invalid("must be a PNG, JPEG or WebP file");
    let content = strip_metadata(content.into()).ok_or_else(unreadable)?;
    let size = imagesize::blob_size(&content).map_err(|_| unreadable())?;
    if size.width.max(size.height) > MAX_SIDE_PIXELS {
        return Err(invalid(&format!("is wider or higher than {MAX_SIDE_PIXELS} pixels")));
    }
    Ok(content.into())
}

fn strip_metadata(content: Bytes) -> Option<Bytes> {
    let mut image = DynImage::from_bytes(content.clone()).ok()??;
    let orientation = image.exif().and_then(|exif| read_orientation(&exif));
    let is_in = |list: &[u8], name: [u8; 4]| list.chunks(5).any(|kept| kept.starts_with(&name));
    match &mut image {
        DynImage::Png(png) => png.chunks_mut().retain(|c| is_in(KEPT_PNG_CHUNKS, c.kind())),
        DynImage::WebP(webp) => webp.chunks_mut().retain(|c| is_in(KEPT_WEBP_CHUNKS, c.id())),
        DynImage::Jpeg(jpeg) => *jpeg = Jpeg::from_bytes(strip_jpeg(&content)?.into()).ok()?,
    }
    image.set_exif(orientation.map(encode_orientation));
    Some(image.encoder().bytes())
}

/// The library keeps all bytes after the first scan. Phones append more photos and metadata there.
fn strip_jpeg(mut rest: &[u8]) -> Option<Vec<u8>> {
    let mut kept = Vec::new();
    loop {
        let length = match *rest {
            [0xff, markers::EOI, ..] => return Some([&kept[..], &rest[..2]].concat()),
            // A segment. All other bytes are pixels, or markers without content.
            [0xff, 0xc0..=0xcf | 0xda..=0xfe, high, low, ..] => {
                2 + usize::from(u16::from_be_bytes([high, low]))
            }
            _ => 1,
        };

        let part = rest.split_off(..length)?;
        let is_needed = match part {
            [_, markers::APP2, _, _, content @ ..] => content.starts_with(b"ICC_PROFILE\0"),
            // This segment names the colour space.
            [_, markers::APP14, _, _, content @ ..] => content.starts_with(b"Adobe"),
            [_, markers::APP0..=markers::COM, ..] => false,
            _ => true,
        };
        if is_needed {
            kept.extend_from_slice(part);
        }
    }
}

/// Exif is a TIFF file. Its header points to a counted list, whose entries have 12 bytes.
fn read_orientation(exif: &[u8]) -> Option<u8> {
    let read_number = |at: usize, length: usize| {
        let bytes = exif.get(at..)?.get(..length)?.iter();
        let append = |number: usize, byte: &u8| number << 8 | usize::from(*byte);
        Some(if exif.starts_with(b"II") { bytes.rfold(0, append) } else { bytes.fold(0, append) })
    };
    let list = read_number(4, 4)?;
    let mut entries = (0..read_number(list, 2)?).map(|index| list + 2 + 12 * index);
    let entry = entries.find(|at| read_number(*at, 2) == Some(ORIENTATION_TAG))?;
    read_number(entry + 8, 2)?.try_into().ok()
}

fn encode_orientation(orientation: u8) -> Bytes {
    let header = b"MM\0*\0\0\0\x08\0\x01";
    let tag_type_and_count = b"\x01\x12\0\x03\0\0\0\x01";
    [&header[..], tag_type_and_count, &[0, orientation], &[0; 6]].concat().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each sample has the orientation 6, and a word in Exif, in XMP and after its end.
    #[test]
    fn photo_loses_its_metadata_but_not_its_orientation() {
        let has_word = |bytes: &[u8]| String::from_utf8_lossy(bytes).contains("private");
        for photo in [
            &include_bytes!("samples/photo.jpg")[..],
            include_bytes!("samples/photo.png"),
            include_bytes!("samples/photo.webp"),
        ] {
            let cleaned = clean_image(photo.to_vec(), photo.len()).unwrap();
            assert!(has_word(photo) && !has_word(&cleaned));
            let image = DynImage::from_bytes(cleaned.into()).unwrap().unwrap();
            assert_eq!(image.dimensions(), Some((4, 2)));
            assert_eq!(read_orientation(&image.exif().unwrap()), Some(6));
        }
    }
}
