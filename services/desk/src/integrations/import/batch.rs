//! Imports a batch of records. Companies and customers come first, because conversations name them.

use super::importer::{Importer, reject_record};
use frontdesk_proto::v1;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_rpc::ApiError;
use futures::future::join_all;
use std::collections::BTreeMap;

/// Leaves room in the databases' queues for the calls of live chats.
const CONCURRENT_CUSTOMERS: usize = 20;

impl Importer<'_> {
    /// Fails only if the whole batch should be repeated.
    pub(crate) async fn import_records(
        &self,
        records: Vec<v1::ImportRecord>,
    ) -> Result<Vec<v1::ImportResult>, ApiError> {
        let mut results = BTreeMap::new();
        let mut customers = Vec::new();
        let mut replies = Vec::new();
        let mut conversations = Vec::new();
        for (index, v1::ImportRecord { record }) in records.into_iter().enumerate() {
            let mut add = |result: Result<v1::ImportResult, ApiError>| {
                results.insert(index, result.or_else(reject_record)?);
                Ok::<(), ApiError>(())
            };
            match record {
                Some(Record::Conversation(given)) => conversations.push((index, given)),
                Some(Record::Customer(given)) => customers.push((index, given)),
                Some(Record::CannedReply(given)) => replies.push((index, given)),
                Some(Record::Company(given)) => add(self.import_company(given).await)?,
                Some(Record::Article(given)) => add(self.import_article(given).await)?,
                None => add(Err(ApiError::invalid_field("record", "is empty")))?,
            }
        }

        for group in customers.chunks(CONCURRENT_CUSTOMERS) {
            let imports =
                Vec::from_iter(group.iter().map(|(_, given)| self.import_customer(given.clone())));
            for (result, (index, _)) in join_all(imports).await.into_iter().zip(group) {
                results.insert(*index, result.or_else(reject_record)?);
            }
        }
        let (indexes, replies): (Vec<usize>, Vec<_>) = replies.into_iter().unzip();
        results.extend(indexes.into_iter().zip(self.import_canned_replies(replies).await?));
        let (indexes, conversations): (Vec<usize>, Vec<_>) = conversations.into_iter().unzip();
        results.extend(indexes.into_iter().zip(self.import_conversations(conversations).await?));
        Ok(results.into_values().collect())
    }
}
