//! Copies an old desk from the job's checkpoint on. It holds one page in memory, and the full
//! records of one batch. Storing a record twice changes nothing, so any step may be repeated.

use super::reader::ImportSourceReader;
use super::settings::name_import_source;
use super::store::{ImportClaim, ImportRemark};
use crate::integrations::import::{ImportTargets, Importer};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::integrations::import_jobs::{
    ImportKind, ImportPhase, ImportProgress, ImportSourceFailure,
};
use frontdesk_desk_rpc::desk_api::decode_api_request;
use frontdesk_desk_rpc::import_sources::{ImportSourcePage, ImportSourceRecords};
use frontdesk_desk_rpc::personal_fields::mask_personal_fields;
use frontdesk_desk_store::desk::{DeskStoreError, Statement};
use frontdesk_proto::method::UnaryRequest as _;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::Spread;
use futures::{StreamExt as _, TryStreamExt as _};
use prost::Message as _;
use serde_json::Value;

const ITEMS_PER_BATCH: usize = 50;
const CONCURRENT_READS: usize = 4;

#[derive(derive_more::From)]
pub(super) enum CopyError {
    /// Pauses the job.
    #[from]
    Source(ImportSourceFailure),
    /// The job is tried again soon.
    #[from(ApiError, DeskStoreError)]
    Storing(DeskError),
}

struct DeskCopier<'a> {
    context: &'a FeatureDeps,
    targets: &'a ImportTargets,
    claim: &'a ImportClaim,
    reader: ImportSourceReader<'a>,
    /// An interrupted attempt of the first run may have stored records of this page.
    is_repeating_page: bool,
    /// They are stored with the next checkpoint.
    report_lines: Vec<Statement>,
    timed_until: Timestamp,
}

pub(super) async fn copy_import_source(
    context: &FeatureDeps,
    targets: &ImportTargets,
    claim: &ImportClaim,
) -> Result<(), CopyError> {
    let reader = ImportSourceReader::new(context, claim);
    let totals = reader.read_preview().await?.counts;
    for (kind, tally) in &mut claim.progress.lock().tallies {
        let name = kind.to_string();
        tally.total = totals.iter().find(|count| count.kind == name).and_then(|count| count.total);
    }

    let job = &claim.job;
    let mut copier = DeskCopier {
        context,
        targets,
        claim,
        reader,
        is_repeating_page: job.settings.is_first_run && job.progress.has_finished_page(),
        report_lines: Vec::new(),
        timed_until: context.clock.now(),
    };
    copier.copy_page().await?;
    context.desk.store.remove_health_entry(&job.health_subject()).await?;

    copier.is_repeating_page = false;
    while claim.progress.lock().phase == ImportPhase::Running {
        copier.copy_page().await?;
    }
    Ok(())
}

impl DeskCopier<'_> {
    async fn copy_page(&mut self) -> Result<(), CopyError> {
        let ImportProgress { kind, cursor, .. } = self.claim.progress.lock().clone();
        let page = self.list_page(kind, cursor).await?;

        self.claim.progress.lock().begin_page();
        for (index, items) in page.items.chunks(ITEMS_PER_BATCH).enumerate() {
            if index > 0 {
                self.save_checkpoint().await?;
            }
            self.copy_batch(kind, items, &page.context).await?;
        }

        self.claim.progress.lock().finish_page(page.next_cursor, self.context.clock.now());
        self.save_checkpoint().await
    }

    async fn list_page(
        &mut self,
        kind: ImportKind,
        cursor: Option<String>,
    ) -> Result<ImportSourcePage, ImportSourceFailure> {
        let may_be_absent = cursor.is_none() && kind != ImportKind::Conversations;
        match self.reader.list_page(kind, cursor.clone()).await {
            // The account's plan may lack a help centre, for example.
            Err(failure @ ImportSourceFailure::Status(403 | 404)) if may_be_absent => {
                self.report("", ImportRemark::Rejection(format!("none were read: {failure}")));
                Ok(ImportSourcePage::default())
            }
            Ok(page) if cursor.is_some() && page.next_cursor == cursor => {
                Err(ImportSourceFailure::Unusable("a page names itself as the next one".into()))
            }
            answer => answer,
        }
    }

    async fn copy_batch(
        &mut self,
        kind: ImportKind,
        items: &[Value],
        page_context: &Value,
    ) -> Result<(), CopyError> {
        let reads = Vec::from_iter(
            items.iter().map(|item| self.reader.read_item(kind, item, page_context)),
        );
        let answers: Vec<_> =
            futures::stream::iter(reads).buffered(CONCURRENT_READS).try_collect().await?;

        let mut ids = Vec::new();
        let mut records = Vec::new();
        for (item, answer) in items.iter().zip(answers) {
            let id = item["id"].as_str().map_or_else(|| item["id"].to_string(), String::from);
            for mut record in self.take_records(&id, answer) {
                self.claim.job.settings.apply_mapping(&mut record);
                records.push(record);
                ids.push(id.clone());
            }
        }

        let results = self.store_records(records).await?;
        for (id, result) in ids.iter().zip(results) {
            self.count_result(id, result);
        }

        let now = self.context.clock.now();
        self.claim.progress.lock().current_tally().spent_millis +=
            now.since(self.timed_until).get();
        self.timed_until = now;
        Ok(())
    }

    /// Counts an item that has no record to store, such as a deleted ticket.
    fn take_records(
        &mut self,
        id: &str,
        answer: Result<ImportSourceRecords, ImportSourceFailure>,
    ) -> Vec<v1::ImportRecord> {
        let ImportSourceRecords { records, problems } = match answer {
            Ok(read) => read,
            Err(failure) => {
                self.reject_record(id, &failure.to_string());
                return Vec::new();
            }
        };

        for problem in problems {
            self.report(id, ImportRemark::Warning(problem));
        }
        self.claim.progress.lock().current_tally().skipped += u32::from(records.is_empty());
        records
    }

    async fn store_records(
        &self,
        records: Vec<v1::ImportRecord>,
    ) -> Result<Vec<v1::ImportResult>, CopyError> {
        let job = &self.claim.job;
        let author = AuditAuthor { at: self.context.clock.now(), ..job.settings.author.clone() };
        let source = name_import_source(&job.settings.login);
        let importer =
            Importer::open(self.context, &job.site, author, &source, &self.reader, self.targets)
                .await?;

        // These records come from the courier, and have not passed the masking of a call.
        let mut request = v1::ImportRecordsRequest { records, ..Default::default() };
        let path = v1::ImportRecordsRequest::PATH;
        if let Some(masked) = mask_personal_fields(path, &request.encode_to_vec())?
            && self.context.desk.masks_card_numbers(&job.site).await?
        {
            request = decode_api_request(&masked)?;
        }
        let records = request.records;

        // Each article announces a change, and a process that hangs must delay only the first.
        let (results, _) = Spread::track(Box::pin(importer.import_records(records))).await;
        match self.reader.take_file_failure() {
            Some(failure) => Err(failure.into()),
            None => Ok(results?),
        }
    }

    fn count_result(&mut self, id: &str, result: v1::ImportResult) {
        let outcome = result.outcome();
        for warning in result.warnings {
            self.report(id, ImportRemark::Warning(warning));
        }
        if outcome == ImportOutcome::Rejected {
            return self.reject_record(id, &result.problem);
        }

        let mut progress = self.claim.progress.lock();
        let tally = progress.current_tally();
        match outcome {
            ImportOutcome::Imported => tally.imported += 1,
            ImportOutcome::Exists if self.is_repeating_page => tally.imported += 1,
            ImportOutcome::Updated => tally.updated += 1,
            _ => tally.skipped += 1,
        }
    }

    fn reject_record(&mut self, id: &str, reason: &str) {
        self.claim.progress.lock().current_tally().rejected += 1;
        self.report(id, ImportRemark::Rejection(format!("not imported: {reason}")));
    }

    fn report(&mut self, id: &str, remark: ImportRemark) {
        self.report_lines.push(self.claim.report_line(id, &remark));
    }

    async fn save_checkpoint(&mut self) -> Result<(), CopyError> {
        let mut statements = self.claim.checkpoint();
        statements.append(&mut self.report_lines);
        self.context.desk.store.transaction(statements).await?;
        Ok(())
    }
}
