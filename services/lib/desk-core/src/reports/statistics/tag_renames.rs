//! Lets the figures of a tag follow it when it is renamed or merged.
//!
//! A share has the digests of the tags as they were named at its time, and events never change. So
//! each rename is stored as a pair of digests, and is applied whenever an older share is read. It
//! has a time, because the old name is free afterwards: if `lamp` becomes `lighting` in March, a new
//! tag `lamp` of April has figures of its own.

use super::cells::{read_chunk, read_number, write_chunk, write_key_part, write_numbers};
use super::dimension::Dimension;
use super::ledger::{CORRECTION_PERIOD, create_still_open_values};
use crate::conversations::inbox::ListTerm;
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::BTreeSet;

/// The last conversation gets its new tag within this time.
const RENAME_TIME: Millis = Millis::from_mins(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TagRename {
    pub old_digest: u64,
    pub new_digest: u64,
    /// It applies to the shares that began before this time. Later ones were not final yet, so the
    /// conversations' own events have given them the new tag.
    pub applies_before: Timestamp,
}

impl TagRename {
    pub fn from_names(old: &str, new: &str, now: Timestamp) -> Self {
        let millis = (now + RENAME_TIME).as_millis().saturating_sub(CORRECTION_PERIOD.get());
        Self {
            old_digest: ListTerm::of_tag(old).0,
            new_digest: ListTerm::of_tag(new).0,
            applies_before: Timestamp::from_millis(millis),
        }
    }
}

/// `renames` are in the order of their times. Returns `None` if the share is damaged.
pub fn apply_tag_renames(
    renames: &[TagRename],
    began_at: Timestamp,
    share: Vec<u8>,
) -> Option<Vec<u8>> {
    let later = &renames[renames.partition_point(|rename| rename.applies_before <= began_at)..];
    if later.is_empty() {
        return Some(share);
    }

    let still_open = create_still_open_values().figures;
    let mut rest = share.as_slice();
    let mut renamed = Vec::with_capacity(share.len());
    while !rest.is_empty() {
        let key = read_chunk(&mut rest)?;
        let figures = read_chunk(&mut rest)?;
        let busy_periods = read_chunk(&mut rest)?;

        // An open request counts with its present tags, also in an old share.
        let key = if figures == still_open { key.to_vec() } else { rename_in_key(later, key)? };
        for chunk in [key.as_slice(), figures, busy_periods] {
            write_chunk(&mut renamed, chunk);
        }
    }
    Some(renamed)
}

fn rename_in_key(renames: &[TagRename], mut key: &[u8]) -> Option<Vec<u8>> {
    let follow = |digest: u64, rename: &TagRename| {
        if digest == rename.old_digest { rename.new_digest } else { digest }
    };

    let mut renamed = Vec::new();
    // A conversation that had both of two merged tags counts once.
    let mut digests = BTreeSet::new();
    while !key.is_empty() {
        let dimension = read_number(&mut key)?;
        let value = read_chunk(&mut key)?;
        if dimension == Dimension::Tag as u64 {
            digests.insert(renames.iter().fold(u64::from_be_bytes(value.try_into().ok()?), follow));
        } else {
            write_numbers(&mut renamed, &[dimension]);
            write_chunk(&mut renamed, value);
        }
    }

    for digest in digests {
        write_key_part(&mut renamed, Dimension::Tag, &digest.to_be_bytes());
    }
    Some(renamed)
}
