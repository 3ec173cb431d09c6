//! A feature declares its tables together with their export and erasure. This module runs both for
//! all features, and must name none of them.

use super::deletions::mark_as_deleted;
use super::{DeskDatabase, Row, SHARED_TABLES, Schema, Statement, StoreResult, TextPlace};
use crate::attachments::AttachmentStore;
use frontdesk_core::ids::{AttachmentId, ConversationId, Seq, SiteId, VisitorId};
use frontdesk_core::tickets::ConversationReference;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::customers::CustomerRecord;
use frontdesk_desk_core::site::privacy::RetentionPeriods;
use futures::future::BoxFuture;
use std::collections::BTreeSet;

/// Each database has its own SQL for the index, so no shared schema declares it.
const SEARCH_INDEX: PersonalData = PersonalData::Erased {
    tables: &[],
    export: CustomerExport::Omitted { reason: "the index repeats the conversations" },
    erase: |database, erasure| Box::pin(erase_from_search_index(database, erasure)),
};

type PendingStep<'a, T> = BoxFuture<'a, StoreResult<T>>;

#[derive(Debug, Clone, Copy)]
pub struct FeatureTables {
    pub schema: Option<Schema>,
    /// A test fails unless it covers each table that names a customer or a conversation.
    pub personal_data: &'static [PersonalData],
}

/// The schemas of a constant list of `FeatureTables`, as a constant.
#[macro_export]
macro_rules! schemas_of {
    ($tables:expr) => {{
        const COUNT: usize = $crate::desk::FeatureTables::count_schemas($tables);
        &$crate::desk::FeatureTables::collect_schemas::<COUNT>($tables)
    }};
}

impl FeatureTables {
    pub const NONE: Self = Self { schema: None, personal_data: &[] };

    pub const fn count_schemas(mut all: &[Self]) -> usize {
        let mut count = 0;
        while let [first, rest @ ..] = all {
            count += first.schema.is_some() as usize;
            all = rest;
        }
        count
    }

    pub const fn collect_schemas<const COUNT: usize>(mut all: &[Self]) -> [Schema; COUNT] {
        let mut schemas = [Schema::new("", ""); COUNT];
        let mut index = 0;
        while let [first, rest @ ..] = all {
            if let Some(schema) = first.schema {
                schemas[index] = schema;
                index += 1;
            }
            all = rest;
        }
        schemas
    }
}

/// The treatment of tables that name a customer, a visitor or a conversation.
#[derive(Debug, Clone, Copy)]
pub enum PersonalData {
    Erased {
        tables: &'static [&'static str],
        export: CustomerExport,
        /// Must be safe to repeat, also by several processes at once.
        erase: for<'a> fn(DeskDatabase, DataErasure<'a>) -> PendingStep<'a, ()>,
    },
    /// Like `Kept`, but only until their erased conversations are deleted.
    KeptUntilDeletion {
        tables: &'static [&'static str],
        delete: fn(&SiteId, &[ConversationId]) -> Statement,
    },
    /// Selects those of these erased conversations that the feature still needs.
    DelaysDeletion(fn(&SiteId, &[ConversationId]) -> Statement),
    /// Rows that outlast an erasure. Of a customer they may hold only ids, hashes and figures.
    Kept { tables: &'static [&'static str], reason: &'static str },
    /// Free text, which has no source to follow. Export and erasure name it: see `searched_texts!`.
    Searched(TextPlace),
}

#[derive(Debug, Clone, Copy)]
pub enum CustomerExport {
    /// Returns its part of the first `ExportCustomerPage`, as Protobuf.
    With(for<'a> fn(DeskDatabase, ExportedCustomer<'a>) -> PendingStep<'a, Vec<u8>>),
    Omitted {
        reason: &'static str,
    },
}

#[derive(Clone, Copy)]
pub struct ExportedCustomer<'a> {
    pub site: &'a SiteId,
    pub visitors: &'a [VisitorId],
    pub conversations: &'a [ConversationId],
    /// These ids and the references of the conversations, as texts.
    pub links: &'a BTreeSet<String>,
    pub with_notes: bool,
}

#[derive(Clone, Copy)]
pub struct DataErasure<'a> {
    pub site: &'a SiteId,
    pub target: ErasureTarget<'a>,
    pub files: &'a dyn AttachmentStore,
}

/// A customer's erasure has these targets in turn: each visitor, each conversation, the record.
#[derive(Clone, Copy)]
pub enum ErasureTarget<'a> {
    Message {
        conversation: ConversationId,
        seq: Seq,
        attachments: &'a [AttachmentId],
    },
    /// A damaged conversation has no known reference.
    Conversation(ConversationId, Option<ConversationReference>),
    Visitor(VisitorId),
    /// A record also goes by itself, when its retention is over.
    Record(&'a CustomerRecord),
    /// The hourly check of a site.
    Expired {
        now: Timestamp,
        retention: RetentionPeriods,
    },
}

pub struct PersonalDataCatalog {
    database: DeskDatabase,
    personal_data: Vec<PersonalData>,
}

impl PersonalDataCatalog {
    /// Adds the shared tables to those of the roles.
    pub fn new(database: DeskDatabase, of_roles: &[FeatureTables]) -> Self {
        let declared = SHARED_TABLES.iter().chain(of_roles).flat_map(|tables| tables.personal_data);
        Self { database, personal_data: declared.copied().chain([SEARCH_INDEX]).collect() }
    }

    pub fn text_places(&self) -> Vec<TextPlace> {
        let places = self.personal_data.iter().filter_map(|data| match data {
            PersonalData::Searched(place) => Some(*place),
            PersonalData::Erased { .. }
            | PersonalData::KeptUntilDeletion { .. }
            | PersonalData::DelaysDeletion(_)
            | PersonalData::Kept { .. } => None,
        });
        places.collect()
    }

    /// Protobuf reads the joined parts as one message.
    pub async fn export_personal_data(
        &self,
        customer: ExportedCustomer<'_>,
    ) -> StoreResult<Vec<u8>> {
        let mut page = Vec::new();
        for data in &self.personal_data {
            if let PersonalData::Erased { export: CustomerExport::With(export), .. } = data {
                page.extend(export(self.database.clone(), customer).await?);
            }
        }
        Ok(page)
    }

    pub async fn select_deletable(
        &self,
        site: &SiteId,
        mut conversations: Vec<ConversationId>,
    ) -> StoreResult<Vec<ConversationId>> {
        for data in &self.personal_data {
            if let PersonalData::DelaysDeletion(select) = data {
                let needed: Vec<ConversationId> =
                    self.database.fetch_all(select(site, &conversations), Row::read).await?;
                conversations.retain(|id| !needed.contains(id));
            }
        }
        Ok(conversations)
    }

    /// Leaves a mark for each of these erased conversations.
    pub async fn delete_kept_rows(
        &self,
        site: &SiteId,
        conversations: &[ConversationId],
        now: Timestamp,
    ) -> StoreResult<()> {
        self.database.execute(mark_as_deleted(conversations, now)).await?;
        for data in &self.personal_data {
            if let PersonalData::KeptUntilDeletion { delete, .. } = data {
                self.database.execute(delete(site, conversations)).await?;
            }
        }
        Ok(())
    }

    /// Erases in each schema before those that it refers to. A failure does not stop the others.
    /// Returns the first error.
    pub async fn erase_personal_data(&self, erasure: DataErasure<'_>) -> StoreResult<()> {
        let mut result = Ok(());
        for data in self.personal_data.iter().rev() {
            let PersonalData::Erased { erase, .. } = data else { continue };
            result = result.and(erase(self.database.clone(), erasure).await);

            // Only the record leads to another attempt, so it must outlast a failure.
            if result.is_err() && matches!(erasure.target, ErasureTarget::Record(_)) {
                break;
            }
        }
        result
    }
}

async fn erase_from_search_index(
    database: DeskDatabase,
    erasure: DataErasure<'_>,
) -> StoreResult<()> {
    let ErasureTarget::Conversation(id, _) = erasure.target else { return Ok(()) };
    database.search_index().erase_index_entry(erasure.site, id).await
}
