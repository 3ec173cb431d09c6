//! Finds out whether the scanner says so when it has not read all of a file.
//!
//! Without the option `AlertExceedsMax`, ClamAV calls a file clean that exceeds one of its limits,
//! so a sender could hide a virus in a nested or padded archive. `clamd` has no command that shows
//! its options. We therefore send it a harmless archive that is nested too deeply, and believe no
//! verdict of a scanner that calls this archive clean.

use super::clamd::{ClamdAddress, ScanError};
use bytes::Bytes;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use futures::{StreamExt as _, stream};
use std::io::{self, Cursor, Write as _};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// ClamAV's `MaxRecursion` is 17 by default. The archive has about 11 KB.
const NESTING_DEPTH: usize = 110;

pub(super) async fn check_reports_limits(scanner: &ClamdAddress) -> Result<(), ScanError> {
    let archive = build_nested_archive().map(Bytes::from);
    let answer = scanner.scan(stream::iter([archive]).boxed()).await?;
    if answer.verdict == FileVerdict::Allowed {
        return Err(ScanError::HidesLimits);
    }
    Ok(())
}

fn build_nested_archive() -> io::Result<Vec<u8>> {
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let mut content = b"Frontdesk".to_vec();
    for _ in 0..NESTING_DEPTH {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        archive.start_file("a", options)?;
        archive.write_all(&content)?;
        content = archive.finish()?.into_inner();
    }
    Ok(content)
}
