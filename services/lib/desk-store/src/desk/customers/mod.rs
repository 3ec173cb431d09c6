//! The records of customers, which the desk edits and the courier fills from conversations. A change
//! replaces whole records, and only if nobody has changed them since they were read.

mod lists;
mod releases;

use super::database::DeskDatabase;
use super::error::{DeskStoreError, StoreResult};
use super::{
    ChangeAttempts, CustomerExport, DataErasure, ErasureTarget, FeatureTables, PersonalData,
    Statement, as_json, as_list,
};
use crate::sql;
use frontdesk_conversation::{ConversationSummary, Event};
use frontdesk_core::ids::{ConversationId, CustomerId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::search::terms_of_customer;
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerFacts, CustomerRecord};
use releases::insert_releases;
use std::collections::BTreeMap;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("customers")),
    personal_data: &[
        PersonalData::Erased {
            tables: &["customers", "customer_visitors", "customer_terms", "member_keys"],
            export: CustomerExport::Omitted { reason: "every export begins with the record" },
            erase: |database, erasure| Box::pin(erase_record(database, erasure)),
        },
        PersonalData::Kept {
            tables: &["released_addresses"],
            reason: "the next owner of an address must keep her id when the former one is erased",
        },
        PersonalData::Kept {
            tables: &["conversations_of_erased_customers"],
            reason: "the ids keep a late courier from bringing an erased customer back",
        },
    ],
};

const CUSTOMER: &str = "customer";
const UNERASED_CONVERSATION: &str = "conversation";

/// The empty record of a visitor who has none. Ids sort by time, so a derived one cannot serve.
pub fn empty_customer_record(visitor: VisitorId, at: Timestamp) -> CustomerRecord {
    let id = match visitor.as_uuid() {
        id if id.get_version_num() == 7 => id,
        _ => uuid::Builder::from_unix_timestamp_millis(at.as_millis(), &rand::random()).into_uuid(),
    };
    let mut record = CustomerRecord::new(CustomerId::from_uuid(id), at);
    record.visitors.insert(visitor);
    record
}

/// `None` if the visitor's record stays as it is.
fn record_with_new_facts(
    site: &SiteId,
    facts: &CustomerFacts,
    own: Option<&CustomerRecord>,
    known: &[CustomerRecord],
    releases: &AddressReleases,
) -> Option<CustomerRecord> {
    let old = own.cloned().unwrap_or_else(|| empty_customer_record(facts.visitor, facts.at));
    let mut record = old.clone();
    record.learn_facts(site, facts, known, releases);
    (record != old && record.find_exceeded_limit().is_none()).then_some(record)
}

impl DeskDatabase {
    pub async fn find_customer(
        &self,
        site: &SiteId,
        visitor: VisitorId,
    ) -> StoreResult<Option<CustomerRecord>> {
        Ok(self.find_customers_of_visitors(site, &[visitor]).await?.remove(&visitor))
    }

    pub async fn find_customers_of_visitors(
        &self,
        site: &SiteId,
        visitors: &[VisitorId],
    ) -> StoreResult<BTreeMap<VisitorId, CustomerRecord>> {
        if visitors.is_empty() {
            return Ok(BTreeMap::new());
        }

        // If PostgreSQL saw the length of the list, it would make a new plan for each call.
        let select = sql!(
            "SELECT visitor, (SELECT details FROM customers WHERE site = $1 AND id = customer)
            FROM customer_visitors WHERE site = $1
                AND visitor = ANY(/*sqlite $2*/ /*postgres (SELECT $2::uuid[])::uuid[]*/)",
            site,
            as_list(visitors),
        );
        let found = self.fetch_all(select, |row| Ok((row.read()?, row.read_json()?))).await?;
        Ok(found.into_iter().collect())
    }

    /// Gives each visitor the name of their record. Only the staff may see the result. If a
    /// reader may be limited to queues, a conversation without a verified message keeps its own.
    pub async fn apply_customer_names(
        &self,
        site: &SiteId,
        summaries: &mut [ConversationSummary],
        is_reader_limited: bool,
    ) -> StoreResult<()> {
        let ids = Vec::from_iter(summaries.iter().map(|s| VisitorId::from_uuid(s.visitor.id)));
        let records = self.find_customers_of_visitors(site, &ids).await?;
        for (summary, visitor) in summaries.iter_mut().zip(&ids) {
            if let Some(record) = records.get(visitor)
                && !summary.erased
                && !(is_reader_limited && summary.reader_history.lacks_verified_message)
            {
                summary.visitor.name = record.display_name().into();
            }
        }
        Ok(())
    }

    /// Calls `learn_customer_facts` for a summary with attributes.
    pub async fn link_customer(
        &self,
        summary: &ConversationSummary,
        events: &[Event],
    ) -> StoreResult<Option<CustomerRecord>> {
        if summary.erased {
            return Ok(None);
        }
        let facts = CustomerFacts::of_conversation(summary, events);
        self.learn_customer_facts(&summary.site, &facts).await
    }

    /// Answers as `learn_customer_facts` does, with one query for many conversations. Leaves out
    /// those whose facts would change a record.
    pub async fn find_linked_customers(
        &self,
        site: &SiteId,
        all_facts: &[CustomerFacts],
    ) -> StoreResult<BTreeMap<ConversationId, Option<CustomerRecord>>> {
        let addresses = Vec::from_iter(all_facts.iter().flat_map(|facts| facts.addresses.clone()));
        let releases = self.find_address_releases(site, &addresses).await?;
        let visitors = Vec::from_iter(
            all_facts.iter().flat_map(|facts| facts.named_visitors(site, &releases)),
        );
        let records = self.find_customers_of_visitors(site, &visitors).await?;

        let find_unchanged = |facts: &CustomerFacts| {
            let named = facts.named_visitors(site, &releases);
            let known = Vec::from_iter(named.iter().filter_map(|id| records.get(id)).cloned());
            let own = records.get(&facts.visitor);
            let is_unchanged = known.iter().all(|record| !record.is_being_erased)
                && record_with_new_facts(site, facts, own, &known, &releases).is_none();
            facts.conversation.filter(|_| is_unchanged).map(|id| (id, own.cloned()))
        };
        Ok(all_facts.iter().filter_map(find_unchanged).collect())
    }

    /// The record as `learn_customer_facts` would leave it.
    pub(super) async fn preview_customer(
        &self,
        site: &SiteId,
        facts: &CustomerFacts,
    ) -> StoreResult<Option<CustomerRecord>> {
        let releases = self.find_address_releases(site, &facts.addresses).await?;
        let visitors = facts.named_visitors(site, &releases);
        let known = self.find_customers_of_visitors(site, &visitors).await?;

        let own = known.get(&facts.visitor).cloned();
        let known = Vec::from_iter(known.into_values());
        Ok(record_with_new_facts(site, facts, own.as_ref(), &known, &releases).or(own))
    }

    /// Creates, completes or merges records. Returns the visitor's record, or `None` if nothing is
    /// known or the customer is erased.
    pub async fn learn_customer_facts(
        &self,
        site: &SiteId,
        facts: &CustomerFacts,
    ) -> StoreResult<Option<CustomerRecord>> {
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            let releases = self.find_address_releases(site, &facts.addresses).await?;
            let visitors = facts.named_visitors(site, &releases);
            let known = self.find_customers_of_visitors(site, &visitors).await?;
            let own = known.get(&facts.visitor).cloned();
            let mut known = Vec::from_iter(known.into_values());
            if known.iter().any(|record| record.is_being_erased) {
                return Ok(None);
            }

            let Some(mut record) =
                record_with_new_facts(site, facts, own.as_ref(), &known, &releases)
            else {
                return Ok(own);
            };

            known.retain(|other| !other.visitors.is_disjoint(&record.visitors));
            let mut statements = replace_records(site, &known, &mut record, facts.at);
            // Last, because an erasure holds the visitors until it has listed its conversations.
            statements.extend(facts.conversation.map(check_not_erased));

            match self.try_customer_change(statements).await {
                Ok(true) => return Ok(Some(record)),
                Ok(false) => {}
                Err(DeskStoreError::Missing(UNERASED_CONVERSATION)) => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Err(DeskStoreError::Unavailable("others keep changing the customer".into()))
    }

    /// Creates the records of unknown customers with one commit. It leaves all others, and all after
    /// a conflict, to `learn_customer_facts`.
    pub async fn add_unknown_customers(
        &self,
        site: &SiteId,
        customers: &[&CustomerFacts],
    ) -> StoreResult<()> {
        let addresses = Vec::from_iter(customers.iter().flat_map(|facts| facts.addresses.clone()));
        let releases = self.find_address_releases(site, &addresses).await?;
        let named = Vec::from_iter(
            customers.iter().flat_map(|facts| facts.named_visitors(site, &releases)),
        );
        let mut taken =
            Vec::from_iter(self.find_customers_of_visitors(site, &named).await?.into_keys());
        let mut records = Vec::new();
        for facts in customers {
            let mut record = empty_customer_record(facts.visitor, facts.at);
            record.learn_facts(site, facts, &[], &releases);
            if !record.visitors.iter().any(|visitor| taken.contains(visitor)) {
                taken.extend(&record.visitors);
                records.push(record);
            }
        }

        if !records.is_empty() {
            self.try_customer_change(insert_records(site, &mut records).into()).await?;
        }
        Ok(())
    }

    /// False if one of `old` has changed, or another record has one of the visitors.
    pub async fn replace_customers(
        &self,
        site: &SiteId,
        old: &[CustomerRecord],
        new: &mut CustomerRecord,
        now: Timestamp,
    ) -> StoreResult<bool> {
        self.try_customer_change(replace_records(site, old, new, now)).await
    }

    async fn try_customer_change(&self, statements: Vec<Statement>) -> StoreResult<bool> {
        match self.transaction(statements).await {
            Err(DeskStoreError::Missing(CUSTOMER) | DeskStoreError::Taken(_)) => Ok(false),
            result => result.map(|_| true),
        }
    }

    /// Keeps a late courier from bringing an erased customer back.
    pub async fn forbid_learning_from(
        &self,
        site: &SiteId,
        conversations: &[ConversationId],
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO conversations_of_erased_customers (site, conversation)
            SELECT $1::text, unnest($2::uuid[]) ON CONFLICT DO NOTHING",
            site,
            as_list(conversations),
        );
        self.execute(insert).await
    }

    /// Removes a record from all files, unless it has changed. SQLite's log is also emptied before,
    /// so that the record stays for another attempt if a backup prevents that.
    pub async fn erase_customer(&self, site: &SiteId, record: &CustomerRecord) -> StoreResult<()> {
        self.driver.forget_overwritten_data().await?;
        self.try_customer_change(delete_record(site, record).into()).await?;
        self.driver.forget_overwritten_data().await
    }
}

fn check_not_erased(conversation: ConversationId) -> Statement {
    let select = sql!(
        "SELECT true WHERE NOT EXISTS
            (SELECT 1 FROM conversations_of_erased_customers WHERE conversation = $1)",
        conversation,
    );
    select.or_missing(UNERASED_CONVERSATION)
}

fn replace_records(
    site: &SiteId,
    old: &[CustomerRecord],
    new: &mut CustomerRecord,
    now: Timestamp,
) -> Vec<Statement> {
    new.changed_at = old.iter().map(|record| record.changed_at).fold(now, Timestamp::max);
    // In the order of the ids, so that two merges never wait for each other.
    let stored = BTreeMap::from_iter(old.iter().filter(|r| r.version != 0).map(|r| (r.id, r)));
    let deletions = stored.into_values().flat_map(|record| delete_record(site, record));
    let releases = insert_releases(site, new, now);
    deletions.chain(insert_records(site, std::slice::from_mut(new))).chain(releases).collect()
}

fn delete_record(site: &SiteId, record: &CustomerRecord) -> [Statement; 4] {
    let id = record.id;
    let version = record.version;
    let visitors = as_list(&record.visitors);
    let terms = as_list(terms_of_customer(site, record).into_iter().map(|term| term.0));
    [
        sql!(
            "DELETE FROM customers WHERE site = $1 AND id = $2 AND version = $3",
            site,
            id,
            version
        )
        .or_missing(CUSTOMER),
        sql!("DELETE FROM member_keys WHERE site = $1 AND visitor = ANY($2)", site, visitors),
        sql!("DELETE FROM customer_visitors WHERE site = $1 AND visitor = ANY($2)", site, visitors),
        sql!(
            "DELETE FROM customer_terms WHERE site = $1 AND term = ANY($2) AND customer = $3",
            site,
            terms,
            id,
        ),
    ]
}

fn insert_records(site: &SiteId, records: &mut [CustomerRecord]) -> [Statement; 4] {
    let mut visitors = Vec::new();
    let mut terms = Vec::new();
    for record in records.iter_mut() {
        // Random, because an id may return after an erasure.
        record.version = rand::random_range(1..1 << 53);
        visitors.extend(record.visitors.iter().map(|visitor| (*visitor, record.id)));
        terms.extend(terms_of_customer(site, record).iter().map(|term| (term.0, record.id)));
    }

    [
        sql!(
            "INSERT INTO customers (site, active_at, id, version, is_being_erased, details)
            SELECT $1::text, unnest($2::bigint[]), unnest($3::uuid[]), unnest($4::bigint[]),
                unnest($5::boolean[]), unnest($6::text[])",
            site,
            as_list(records.iter().map(|record| record.changed_at)),
            as_list(records.iter().map(|record| record.id)),
            as_list(records.iter().map(|record| record.version)),
            as_list(records.iter().map(|record| record.is_being_erased)),
            as_list(records.iter().map(as_json)),
        ),
        sql!(
            "INSERT INTO customer_visitors (site, visitor, customer)
            SELECT $1::text, unnest($2::uuid[]), unnest($3::uuid[])",
            site,
            as_list(visitors.iter().map(|(visitor, _)| visitor)),
            as_list(visitors.iter().map(|(_, customer)| customer)),
        ),
        sql!(
            "INSERT INTO customer_terms (site, term, customer)
            SELECT $1::text, unnest($2::bigint[]), unnest($3::uuid[])",
            site,
            as_list(terms.iter().map(|(term, _)| term)),
            as_list(terms.iter().map(|(_, customer)| customer)),
        ),
        insert_member_keys(site, records),
    ]
}

fn insert_member_keys(site: &SiteId, records: &[CustomerRecord]) -> Statement {
    let mut rows = Vec::new();
    for record in records {
        for (place, key) in (0_u32..).zip(record.company_keys()) {
            let digest = key.to_digest();
            rows.extend(record.visitors.iter().map(|visitor| (*visitor, place, digest, record.id)));
        }
    }

    sql!(
        "INSERT INTO member_keys (site, visitor, place, digest, customer) SELECT $1::text,
            unnest($2::uuid[]), unnest($3::bigint[]), unnest($4::uuid[]), unnest($5::uuid[])",
        site,
        as_list(rows.iter().map(|(visitor, ..)| visitor)),
        as_list(rows.iter().map(|(_, place, ..)| place)),
        as_list(rows.iter().map(|(.., digest, _)| digest)),
        as_list(rows.iter().map(|(.., customer)| customer)),
    )
}

async fn erase_record(database: DeskDatabase, erasure: DataErasure<'_>) -> StoreResult<()> {
    let ErasureTarget::Record(record) = erasure.target else { return Ok(()) };
    database.erase_customer(erasure.site, record).await
}
