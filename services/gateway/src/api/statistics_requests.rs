//! Checks requests for statistics before they go to `desk` or into the audit log. Both get them as
//! JSON, which cannot express every time that Protobuf can.

use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use tonic::Status;

/// The end of the year 9999.
const MAX_TIMESTAMP_SECONDS: i64 = 253_402_300_799;
/// Longer than any dimension or time zone.
const MAX_NAME_BYTES: usize = 100;

pub(crate) fn check_statistics_request(request: &v1::GetStatisticsRequest) -> Result<(), Status> {
    let dimensions = request.group_by.iter().chain(&request.breakdowns);
    if dimensions.chain([&request.time_zone]).any(|name| name.len() > MAX_NAME_BYTES) {
        return Err(invalid_argument("a dimension or a time zone has at most 100 bytes"));
    }
    check_period(request.from, request.to)
}

pub(crate) fn check_period(
    from: Option<ProtoTimestamp>,
    to: Option<ProtoTimestamp>,
) -> Result<(), Status> {
    let is_valid = |at: ProtoTimestamp| {
        (0..=MAX_TIMESTAMP_SECONDS).contains(&at.seconds) && (0..1_000_000_000).contains(&at.nanos)
    };
    if from.into_iter().chain(to).all(is_valid) {
        Ok(())
    } else {
        Err(invalid_argument("from or to is not a valid time"))
    }
}

fn invalid_argument(reason: &str) -> Status {
    error_to_client_grpc_status(&ApiError::InvalidArgument(reason.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impossible_times_and_long_names_are_refused() {
        let request_with = |seconds, nanos, time_zone: &str| v1::GetStatisticsRequest {
            to: Some(ProtoTimestamp { seconds, nanos }),
            time_zone: time_zone.to_owned(),
            ..Default::default()
        };
        assert!(check_statistics_request(&request_with(1, 1, "Europe/Berlin")).is_ok());
        for request in [
            request_with(i64::MAX, 0, ""),
            request_with(1, -1, ""),
            request_with(1, i32::MAX, ""),
            request_with(1, 1, &"a".repeat(101)),
        ] {
            let status = check_statistics_request(&request).unwrap_err();
            assert_eq!(status.code(), tonic::Code::InvalidArgument);
        }
    }
}
