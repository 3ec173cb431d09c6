//! Moves the data of one machine into an empty database and bucket.
//!
//! The move must be safe to interrupt, and must leave the way back open. So it opens the source
//! without any write, and copies each table of the registered schemas with one `COPY`. Each table
//! and each file thus arrives whole or not at all, which is all the progress that a move stores. A
//! repeated move skips those that are there, and checks all of them. The table `data_move` has a
//! hash of the source's databases, and no process starts while it marks the move as unfinished.
//!
//! The move rewrites the events in PostgreSQL's format, with the keys that stop repeated messages.
//! It also copies the commit log and the courier's position in it, so no email or webhook is lost
//! or repeated. Epochs stay behind, because the Raft log begins again.

mod error;
mod files;
mod moved_part;
mod table_copy;
mod tables;
mod target_database;
#[cfg(test)]
mod tests;

pub use error::MoveError;
pub use moved_part::MovedPart;

use super::attachments::PostgresAttachments;
use crate::attachments::AttachmentStore;
use crate::desk::DeskDatabase;
use crate::s3::{BackupBucket, S3Attachments, S3Settings};
use crate::sqlite::StoppedFolder;
use frontdesk_core::format::DataFormat;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::move_mark::{MoveIdentity, MoveStage};
use target_database::{STATEMENT_TIMEOUT_MS, TargetDatabase};

/// Whether a new move could begin. It needs no source, and changes nothing.
pub async fn check_move_targets(
    postgres: &PostgresSettings,
    bucket: Option<&S3Settings>,
) -> Result<(), MoveError> {
    TargetDatabase::lock(postgres, "postgres.url").await?.require_no_tables().await?;
    if let Some(desk) = postgres.separate_desk_settings() {
        TargetDatabase::lock(&desk, "postgres.desk_url").await?.require_no_tables().await?;
    }
    let Some(bucket) = bucket else { return Ok(()) };
    files::require_empty_bucket(&BackupBucket::open(bucket)?).await
}

/// Its functions block while they read the source, so it needs a thread of its own.
pub struct DataMove<'a> {
    source: &'a StoppedFolder,
    identity: MoveIdentity,
    journal: TargetDatabase,
    separate_desk: Option<TargetDatabase>,
    desk_store: DeskDatabase,
    files: Box<dyn AttachmentStore>,
    stage: MoveStage,
}

impl<'a> DataMove<'a> {
    /// Checks all targets before it changes one. No cluster starts on them until `finish`. Without
    /// a bucket, the files go into the database. `None` if this move is already complete.
    pub async fn begin(
        source: &'a StoppedFolder,
        postgres: &PostgresSettings,
        bucket: Option<&S3Settings>,
    ) -> Result<Option<Self>, MoveError> {
        let settings = PostgresSettings {
            statement_timeout_ms: STATEMENT_TIMEOUT_MS,
            active_format: DataFormat::NEWEST,
            accepts_unfinished_move: true,
            ..postgres.clone()
        };
        let listed_bucket = bucket.map(BackupBucket::open).transpose()?;
        let identity = MoveIdentity {
            source_hash: source.hash_databases()?,
            bucket_url: listed_bucket.as_ref().map(BackupBucket::url).unwrap_or_default(),
        };
        let journal = TargetDatabase::lock(&settings, "postgres.url").await?;
        let separate_desk = match settings.separate_desk_settings() {
            Some(desk) => Some(TargetDatabase::lock(&desk, "postgres.desk_url").await?),
            None => None,
        };

        let stage = journal.read_stage(&identity).await?;
        if let Some(desk) = &separate_desk
            && desk.read_stage(&identity).await? == MoveStage::NotBegun
            && stage != MoveStage::NotBegun
        {
            return Err(MoveError::TargetChanged("postgres.desk_url"));
        }
        match (stage, &listed_bucket) {
            (MoveStage::Complete, _) => return Ok(None),
            (MoveStage::NotBegun, Some(bucket)) => files::require_empty_bucket(bucket).await?,
            _ => {}
        }

        for database in separate_desk.iter().chain([&journal]) {
            database.mark_as_unfinished(&identity).await?;
        }
        let desk_store = DeskDatabase::open_postgres(&settings, &source.schemas_of_roles).await?;
        let files: Box<dyn AttachmentStore> = match bucket {
            Some(bucket) => Box::new(S3Attachments::open(bucket)?),
            None => Box::new(PostgresAttachments::open(&settings).await?),
        };
        Ok(Some(Self { source, identity, journal, separate_desk, desk_store, files, stage }))
    }

    pub async fn describe_targets(&self) -> Result<String, MoveError> {
        let mut targets = vec![self.journal.describe().await?];
        if let Some(desk) = &self.separate_desk {
            targets.push(desk.describe().await?);
        }
        if !self.identity.bucket_url.is_empty() {
            targets.push(self.identity.bucket_url.clone());
        }
        Ok(targets.join(" and "))
    }

    /// Returns the copy of the desk, which the caller may check before the rest is copied.
    pub async fn copy_desk(&self, report: &dyn Fn(MovedPart)) -> Result<DeskDatabase, MoveError> {
        let target = self.separate_desk.as_ref().unwrap_or(&self.journal).connection();
        for table in self.desk_store.list_tables().await? {
            report(tables::copy_desk_table(&self.source.desk, target, &table.name).await?);
        }
        if let Some(search) = &self.source.search {
            tables::copy_search_index(search, target, report).await?;
        }
        Ok(self.desk_store.clone())
    }

    /// Copies the journal and the files after `copy_desk`, and then lets a cluster start.
    pub async fn finish(self, report: &dyn Fn(MovedPart)) -> Result<(), MoveError> {
        tables::copy_journal(&self.source.journal, self.journal.connection(), report).await?;
        report(files::copy_files(self.source.folder.path(), &*self.files, self.stage).await?);

        // Commands such as `frontdesk recover` write without the folder's lock.
        if self.source.hash_databases()? != self.identity.source_hash {
            return Err(MoveError::SourceChanged);
        }
        // Every process asks the journal's database, so that one comes last.
        for database in self.separate_desk.iter().chain([&self.journal]) {
            database.mark_as_complete().await?;
        }
        Ok(())
    }
}
