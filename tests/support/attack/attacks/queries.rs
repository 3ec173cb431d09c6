//! An attack with a stolen supervisor account. It aims at the readers of the database.

use crate::attack::clients::{Rejection, grpc_message};
use crate::attack::suite::{Attacker, Pace};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::GetStatisticsRequest;
use prost::Message as _;
use std::time::{SystemTime, UNIX_EPOCH};
use tonic::Code;

/// Asks for the most detailed statistics of the last day, many times at once.
pub(super) async fn flood_with_statistics(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let token = client.sign_in(&attacker.site.stolen_supervisor).await?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(Rejection::other)?;
    let query = GetStatisticsRequest {
        from: Some(ProtoTimestamp { seconds: now.as_secs() as i64 - 24 * 3_600, nanos: 0 }),
        group_by: ["queue", "agent", "tag", "hour"].map(str::to_owned).into(),
        breakdowns: ["queue", "agent", "tag", "hour", "day"].map(str::to_owned).into(),
        business_hours: true,
        ..GetStatisticsRequest::default()
    };

    let ask = async |_| {
        let request = client.build_grpc_request("StatisticsService/GetStatistics", &token);
        let result = client.call(request, grpc_message(&query.encode_to_vec())).await;
        // Only a query that has begun can take the place of another.
        if let Err(Rejection::Grpc(code @ (Code::InvalidArgument | Code::PermissionDenied))) =
            result
        {
            attacker.report_breach(format!("the attacker's query is wrong: {code}"));
        }
        result.map(drop)
    };
    attacker.repeat(Pace { at_once: 100, per_second: 500 }, ask).await
}
