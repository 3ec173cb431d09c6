//! The state that all reports and plans share, and the period of a request.

use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::SiteDocuments;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::protobuf_time;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

pub struct StatisticsService {
    pub(super) desk: Arc<SiteRecords>,
    pub(super) documents: Arc<SiteDocuments>,
    pub(super) sessions: Arc<dyn Sessions>,
    pub(super) clock: Arc<dyn Clock>,
}

impl StatisticsService {
    /// `sessions` owns the conversations of the sites in `desk`.
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        documents: Arc<SiteDocuments>,
        sessions: Arc<dyn Sessions>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { desk, documents, sessions, clock }
    }

    /// The period of a request. Without an end it ends now.
    pub(super) fn parse_statistics_period(
        &self,
        from: Option<&protobuf_time::ProtoTimestamp>,
        to: Option<&protobuf_time::ProtoTimestamp>,
    ) -> Result<(Timestamp, Timestamp), ApiError> {
        let parse = |at: &protobuf_time::ProtoTimestamp, name: &str| {
            timestamp_from_proto(at)
                .ok_or_else(|| ApiError::InvalidArgument(format!("{name} is not a valid time")))
        };
        let from = from.ok_or_else(|| ApiError::InvalidArgument("from is missing".into()))?;
        let to = to.map(|to| parse(to, "to")).transpose()?;
        Ok((parse(from, "from")?, to.unwrap_or_else(|| self.clock.now())))
    }
}
