//! The tables that say where conversations came from, and who must not come back.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_desk_store::desk::{
    CustomerExport, DataErasure, DeskDatabase, ErasureTarget, FeatureTables, PersonalData, Row,
    Statement, StoreResult, as_list,
};
use frontdesk_desk_store::sql;
use frontdesk_store::schema;
use uuid::Uuid;

pub(super) const TABLES: FeatureTables =
    FeatureTables { schema: Some(schema!("import")), personal_data: PERSONAL_DATA };

const PERSONAL_DATA: &[PersonalData] = &[
    PersonalData::Kept {
        tables: &["erased_visitors"],
        reason: "the ids keep an import from bringing back what was erased",
    },
    PersonalData::KeptUntilDeletion {
        tables: &["imported_conversations"],
        delete: delete_imported_ids,
    },
    PersonalData::Erased {
        tables: &[],
        export: CustomerExport::Omitted { reason: "it only records the erasure" },
        erase: |database, erasure| Box::pin(remember_erased_visitor(database, erasure)),
    },
];

const IDS_PER_PAGE: u32 = 50;

/// The hash of the other system's id, and the conversation here.
pub(super) type ImportedIds = (Uuid, ConversationId);

/// A later import then tries the first id, which is erased too.
fn delete_imported_ids(site: &SiteId, conversations: &[ConversationId]) -> Statement {
    sql!(
        "DELETE FROM imported_conversations WHERE site = $1 AND conversation = ANY($2)",
        site,
        as_list(conversations)
    )
}

async fn remember_erased_visitor(
    database: DeskDatabase,
    erasure: DataErasure<'_>,
) -> StoreResult<()> {
    let ErasureTarget::Visitor(visitor) = erasure.target else { return Ok(()) };
    let insert = sql!(
        "INSERT INTO erased_visitors (site, visitor) VALUES ($1, $2) ON CONFLICT DO NOTHING",
        erasure.site,
        visitor
    );
    database.execute(insert).await
}

impl DeskStore {
    pub(super) async fn is_any_visitor_erased(
        &self,
        site: &SiteId,
        visitors: &[VisitorId],
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT visitor FROM erased_visitors WHERE site = $1 AND visitor = ANY($2)",
            site,
            as_list(visitors)
        );
        Ok(!self.fetch_all(select, |_| Ok(())).await?.is_empty())
    }

    pub(super) async fn find_imported_conversation(
        &self,
        site: &SiteId,
        id: Uuid,
    ) -> StoreResult<Option<ConversationId>> {
        let select = sql!(
            "SELECT conversation FROM imported_conversations WHERE site = $1 AND id = $2",
            site,
            id
        );
        self.fetch_optional(select, Row::read).await
    }

    pub(super) async fn put_imported_ids(
        &self,
        site: &SiteId,
        source: &str,
        ids: &[ImportedIds],
    ) -> StoreResult<()> {
        if ids.is_empty() {
            return Ok(());
        }
        let insert = sql!(
            "INSERT INTO imported_conversations (site, source, id, conversation)
            SELECT $1::text, $2::text, unnest($3::uuid[]), unnest($4::uuid[])
            ON CONFLICT (id) DO UPDATE SET source = excluded.source, conversation = excluded.conversation",
            site,
            source,
            as_list(ids.iter().map(|(id, _)| *id)),
            as_list(ids.iter().map(|(_, conversation)| *conversation)),
        );
        self.execute(insert).await
    }

    pub(super) async fn list_imported_ids(
        &self,
        site: &SiteId,
        source: &str,
        after: Uuid,
    ) -> StoreResult<Vec<ImportedIds>> {
        let select = sql!(
            "SELECT id, conversation FROM imported_conversations
            WHERE site = $1 AND source = $2 AND id > $3 ORDER BY id LIMIT {IDS_PER_PAGE}",
            site,
            source,
            after
        );
        self.fetch_all(select.long_read(), |row| Ok((row.read()?, row.read()?))).await
    }
}
