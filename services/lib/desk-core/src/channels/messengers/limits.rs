//! The limits of a messenger, and how a text is cut to fit them.

use frontdesk_core::time::Millis;
use unicode_segmentation::UnicodeSegmentation as _;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChannelLimits {
    pub text: TextLimit,
    /// The time after the customer's last message in which anybody may write. `None`: always.
    pub window: Option<Millis>,
    /// A longer window for people.
    pub window_for_people: Option<Millis>,
    /// The platform takes a few late messages, so a person's reply is worth a try.
    pub tries_after_window: bool,
    /// The parts that may follow one message of the customer.
    pub allowance: Option<u32>,
    /// A question that exceeds one of these three is sent with numbers.
    pub max_buttons: usize,
    pub max_label_chars: usize,
    pub text_with_buttons: Option<TextLimit>,
    /// The start of a media type, and the most bytes. A file that fits no entry goes as a link.
    pub files: &'static [(&'static str, u32)],
    pub counts_sms_segments: bool,
    pub has_templates: bool,
}

impl ChannelLimits {
    /// A channel that takes only texts, at any time.
    pub const fn of_text(text: TextLimit) -> Self {
        Self {
            text,
            window: None,
            window_for_people: None,
            tries_after_window: false,
            allowance: None,
            max_buttons: 0,
            max_label_chars: usize::MAX,
            text_with_buttons: None,
            files: &[],
            counts_sms_segments: false,
            has_templates: false,
        }
    }

    /// The first entry with the file's type decides.
    pub fn takes_file(&self, media_type: &str, size: u32) -> bool {
        let entry = self.files.iter().find(|(start, _)| media_type.starts_with(start));
        entry.is_some_and(|(_, max_bytes)| size <= *max_bytes)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TextLimit {
    /// Counted in UTF-16, as the strictest platforms do.
    Chars(usize),
    Bytes(usize),
}

impl TextLimit {
    /// The length in bytes of the longest beginning that fits.
    fn fitting_bytes(self, text: &str) -> usize {
        match self {
            Self::Bytes(max) => text.floor_char_boundary(max),
            Self::Chars(max) => {
                let mut units = 0;
                let beyond = text.char_indices().find(|(_, character)| {
                    units += character.len_utf16();
                    units > max
                });
                beyond.map_or(text.len(), |(index, _)| index)
            }
        }
    }

    pub fn fits(self, text: &str) -> bool {
        self.fitting_bytes(text) == text.len()
    }

    /// Cuts between lines or words if that leaves a part at least half full.
    pub fn split_text(self, text: &str) -> Vec<&str> {
        let mut parts = Vec::new();
        let mut rest = text.trim();
        while !rest.is_empty() {
            let most = self.fitting_bytes(rest).max(rest.ceil_char_boundary(1));
            let letters = rest.grapheme_indices(true).map(|(index, _)| index);
            let letter = letters.take_while(|index| *index <= most).last();
            let cuts = [rest[..most].rfind('\n'), rest[..most].rfind(' '), letter];
            let cut = cuts.into_iter().flatten().find(|cut| most < rest.len() && *cut > most / 2);
            let (part, later) = rest.split_at(cut.unwrap_or(most));
            parts.push(part.trim_end());
            rest = later.trim_start();
        }
        parts
    }
}
