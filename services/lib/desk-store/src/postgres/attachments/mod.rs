//! Stores uploaded files in the database, in pieces, so that every gateway of a cluster can serve
//! them. Large installations use an object store instead (`s3`), and can still read the older files
//! from here.
//!
//! Each piece is a statement of its own, so a slow upload holds no connection and no transaction.

#[cfg(test)]
mod tests;

use crate::attachments::{AttachmentBody, AttachmentError, AttachmentStore, IncomingFile};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_store::postgres::connection_pool::PostgresPool;
use frontdesk_store::postgres::error::StatementError;
use frontdesk_store::postgres::schema_migration::migrate_schemas;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};
use futures::stream::{BoxStream, StreamExt as _, try_unfold};
use std::io;

/// Shared by all downloads and removals.
const DOWNLOAD_CONNECTIONS: u8 = 2;
/// Shared by all uploads. Downloads thus never wait for a commit of theirs.
const UPLOAD_CONNECTIONS: u8 = PostgresSettings::FILE_CONNECTIONS - DOWNLOAD_CONNECTIONS;
/// Bytes of a piece. An upload or a download holds one piece in memory.
const PIECE_BYTES: usize = 256 * 1024;

const INSERT_PIECE: &str =
    "INSERT INTO attachment_bytes (id, site, piece, bytes) VALUES ($1, $2, $3, $4)";
/// Inserts nothing if a removal has deleted pieces during the upload.
const INSERT_FILE_IF_COMPLETE: &str = "INSERT INTO attachment_files (id, site, size)
    SELECT $1::uuid, $2::text, coalesce(sum(octet_length(bytes)), 0)
    FROM attachment_bytes WHERE id = $1 AND site = $2 HAVING count(*) = $3
    RETURNING size";
const SELECT_FILE: &str = "SELECT size FROM attachment_files WHERE id = $1 AND site = $2";
const SELECT_PIECE: &str =
    "SELECT bytes FROM attachment_bytes WHERE id = $1 AND site = $2 AND piece = $3";
const DELETE_FILE: &str = "WITH file AS (DELETE FROM attachment_files WHERE id = $1 AND site = $2)
    DELETE FROM attachment_bytes WHERE id = $1 AND site = $2";

/// Any number of processes may use the same database.
pub struct PostgresAttachments {
    download_pool: PostgresPool,
    upload_pool: PostgresPool,
}

impl PostgresAttachments {
    /// Creates or updates the tables.
    pub async fn open(settings: &PostgresSettings) -> Result<Self, PostgresOpenError> {
        migrate_schemas(settings, &[]).await?;
        Ok(Self {
            download_pool: PostgresPool::new("file-download", settings, DOWNLOAD_CONNECTIONS)?,
            upload_pool: PostgresPool::new("file-upload", settings, UPLOAD_CONNECTIONS)?
                .with_writes_on_all_slots(),
        })
    }
}

/// An upload between two pieces.
struct AttachmentUpload<'a> {
    pool: &'a PostgresPool,
    site: &'a SiteId,
    id: AttachmentId,
    next_piece: i32,
    /// The bytes of the next piece that have arrived.
    piece: Vec<u8>,
}

impl AttachmentUpload<'_> {
    async fn write_chunk(&mut self, mut chunk: &[u8]) -> io::Result<()> {
        while !chunk.is_empty() {
            let (fitting, rest) = chunk.split_at(chunk.len().min(PIECE_BYTES - self.piece.len()));
            self.piece.extend_from_slice(fitting);
            if self.piece.len() == PIECE_BYTES {
                self.insert_piece().await?;
            }
            chunk = rest;
        }
        Ok(())
    }

    async fn insert_piece(&mut self) -> io::Result<()> {
        let site = self.site.as_str();
        let id = self.id.as_uuid();
        let inserted =
            self.pool.query_rows(INSERT_PIECE, &[&id, &site, &self.next_piece, &self.piece]).await;
        inserted.map_err(statement_error_to_io_error)?;
        self.next_piece += 1;
        self.piece.clear();
        Ok(())
    }

    async fn complete_file(mut self) -> io::Result<()> {
        if !self.piece.is_empty() {
            self.insert_piece().await?;
        }
        let site = self.site.as_str();
        let id = self.id.as_uuid();
        let pieces = i64::from(self.next_piece);
        let inserted = self.pool.query_row(INSERT_FILE_IF_COMPLETE, &[&id, &site, &pieces]).await;
        match inserted.map_err(statement_error_to_io_error)? {
            Some(_) => Ok(()),
            None => Err(io::Error::other("the file was removed during its upload")),
        }
    }
}

fn statement_error_to_io_error(failure: StatementError) -> io::Error {
    io::Error::other(failure)
}

/// A download between two pieces.
struct AttachmentDownload {
    pool: PostgresPool,
    site: SiteId,
    id: AttachmentId,
    next_piece: i32,
    /// Bytes that have not been read yet.
    remaining_bytes: u64,
}

impl AttachmentDownload {
    async fn read_next_piece(mut self) -> io::Result<Option<(Bytes, Self)>> {
        if self.remaining_bytes == 0 {
            return Ok(None);
        }

        let site = self.site.as_str();
        let id = self.id.as_uuid();
        let found = self.pool.query_row(SELECT_PIECE, &[&id, &site, &self.next_piece]).await;
        let Some(row) = found.map_err(statement_error_to_io_error)? else {
            // The file was removed meanwhile.
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof));
        };

        let bytes = Bytes::copy_from_slice(row.get(0));
        let length_error = || {
            io::Error::new(io::ErrorKind::InvalidData, "the file is longer than its recorded size")
        };
        self.remaining_bytes =
            self.remaining_bytes.checked_sub(bytes.len() as u64).ok_or_else(length_error)?;
        self.next_piece += 1;
        Ok(Some((bytes, self)))
    }

    fn into_piece_stream(self) -> BoxStream<'static, io::Result<Bytes>> {
        try_unfold(self, Self::read_next_piece).boxed()
    }
}

#[async_trait]
impl AttachmentStore for PostgresAttachments {
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        mut content: IncomingFile<'_>,
    ) -> Result<(), AttachmentError> {
        let pool = &self.upload_pool;
        let mut upload = AttachmentUpload { pool, site, id, next_piece: 0, piece: Vec::new() };
        while let Some(chunk) = content.next_chunk().await? {
            upload.write_chunk(&chunk).await?;
        }
        Ok(upload.complete_file().await?)
    }

    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentBody>, AttachmentError> {
        let found =
            self.download_pool.query_row(SELECT_FILE, &[&id.as_uuid(), &site.as_str()]).await;
        let Some(row) = found.map_err(statement_error_to_io_error)? else { return Ok(None) };
        let size_bytes = row.get::<_, i64>(0).cast_unsigned();
        let pool = self.download_pool.clone();
        let site = site.clone();
        let download =
            AttachmentDownload { pool, site, id, next_piece: 0, remaining_bytes: size_bytes };
        Ok(Some(AttachmentBody { size_bytes, chunks: download.into_piece_stream() }))
    }

    async fn remove_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), AttachmentError> {
        let removal =
            self.download_pool.query_rows(DELETE_FILE, &[&id.as_uuid(), &site.as_str()]).await;
        removal.map_err(statement_error_to_io_error)?;
        Ok(())
    }
}
