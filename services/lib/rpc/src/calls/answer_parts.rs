//! Sends a JSON answer as several gRPC messages. Some lists must be complete and from one
//! moment, such as all sites. They must never become too long for one message,
//! because the role that needs them would stop for every site.

use bytes::Bytes;

/// Every part but the last has exactly this size. The last one is shorter and may be empty.
const PART_BYTES: usize = 1024 * 1024;

pub(super) fn split_into_parts(answer: Bytes) -> impl Iterator<Item = Bytes> {
    let starts = (0..=answer.len()).step_by(PART_BYTES);
    starts.map(move |start| answer.slice(start..answer.len().min(start + PART_BYTES)))
}

#[derive(Default)]
pub(super) struct AnswerAssembler {
    earlier_parts: Vec<u8>,
}

impl AnswerAssembler {
    /// Returns the whole answer after its last part.
    pub(super) fn add_part(&mut self, part: Bytes) -> Option<Bytes> {
        let is_last = part.len() < PART_BYTES;
        if is_last && self.earlier_parts.is_empty() {
            return Some(part);
        }
        self.earlier_parts.extend_from_slice(&part);
        is_last.then(|| std::mem::take(&mut self.earlier_parts).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::{MAX_MESSAGE_BYTES, RoleService, RpcMethod, call_once};
    use std::time::Duration;
    use tonic::service::Routes;
    use tonic::transport::server::TcpIncoming;
    use tonic::transport::{Endpoint, Server};

    #[test]
    fn answers_of_any_size_are_assembled_unchanged() {
        let mut assembler = AnswerAssembler::default();
        for size in [0, 1, PART_BYTES, PART_BYTES + 1, 2 * PART_BYTES, 5] {
            let answer: Bytes = (0..size).map(|n| (n % 251) as u8).collect();
            let parts = split_into_parts(answer.clone());
            let assembled: Vec<_> = parts.filter_map(|part| assembler.add_part(part)).collect();
            assert!(assembled == [answer], "{size}");
        }
    }

    #[tokio::test]
    async fn answer_above_the_message_limit_arrives() {
        const METHOD: RpcMethod = RpcMethod::json("test.Lists", "list_everything");
        const ANSWER_BYTES: usize = MAX_MESSAGE_BYTES + 1;
        let answer = |_, _| async { Ok(Bytes::from(vec![0; ANSWER_BYTES])) };
        let routes = RoleService::new(METHOD.service, answer).add_to_routes(Routes::default());
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let url = format!("http://{}", incoming.local_addr().unwrap());
        let server =
            tokio::spawn(Server::builder().add_routes(routes).serve_with_incoming(incoming));
        let channel = Endpoint::from_shared(url).unwrap().connect_lazy().into();
        let answer = call_once(channel, METHOD, Bytes::new(), Duration::from_secs(120)).await;
        assert_eq!(answer.map(|bytes| bytes.len()), Ok(ANSWER_BYTES));
        server.abort();
    }
}
