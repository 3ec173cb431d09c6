//! Sends every request of the protocol as a visitor, as an agent and as a supervisor. A round is
//! counted only when it is complete.

use super::request_generator::{RequestGenerator, SchemaRequest, all_requests};
use crate::attack::clients::{LiveConnection, Rejection, grpc_message};
use crate::attack::suite::{Attacker, Pace};
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ClientFrame, ErrorCode};
use futures::future::try_join_all;
use http::Method;
use prost::Message as _;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Just below the size of a batch, and the limits of the longer fields.
const LINE_BYTES: [usize; 5] = [60_000, 32_768, 4_096, 2_000, 1_000];
/// Some calls stream without end.
const CALL_PATIENCE: Duration = Duration::from_millis(500);
/// Keeps a round within a person's rate limit, so that each request reaches its handler.
const REQUEST_PAUSE: Duration = Duration::from_millis(25);

type EncodedRequests = Vec<(&'static SchemaRequest, Vec<u8>)>;

pub(super) async fn send_random_requests(attacker: &Attacker) -> Result<(), Rejection> {
    let staff = sign_in_staff(attacker).await?;
    let send_round = async |round: usize| {
        let encode_all = |generator: &mut RequestGenerator| {
            let mut requests: EncodedRequests =
                all_requests().iter().map(|r| (r, generator.encode_random(r))).collect();
            requests.shuffle(&mut StdRng::seed_from_u64(round as u64));
            requests
        };
        attacker.count_all(send_from_all_roles(attacker, &staff, round, encode_all).await?)
    };
    attacker.repeat(Pace { at_once: 2, per_second: 5 }, send_round).await
}

/// Puts a line without any break into each text field in turn.
pub(super) async fn send_long_lines(attacker: &Attacker) -> Result<(), Rejection> {
    let staff = sign_in_staff(attacker).await?;
    let send_round = async |round: usize| {
        let letter = ["a", "Σ", "\u{301}", "\""][round % 4];
        let line = letter.repeat(LINE_BYTES[round % LINE_BYTES.len()] / letter.len());
        let encode_all = |generator: &mut RequestGenerator| {
            let with_line = |request| {
                let variants = generator.encode_with_line(request, &line);
                variants.into_iter().map(move |encoded| (request, encoded))
            };
            all_requests().iter().flat_map(with_line).collect()
        };
        let mut results = send_from_all_roles(attacker, &staff, round, encode_all).await?;
        results.extend(send_long_http_lines(attacker, line.len()).await?);
        attacker.count_all(results)
    };
    attacker.repeat(Pace { at_once: 1, per_second: 5 }, send_round).await
}

async fn send_long_http_lines(
    attacker: &Attacker,
    length: usize,
) -> Result<Vec<Result<(), Rejection>>, Rejection> {
    let chat = attacker.start_chat().await?;
    let client = &attacker.client;
    let line = "a".repeat(length);
    let upload_with = |name| client.build_upload_request(&chat.id, &chat.token).header(name, &line);
    let mut requests =
        Vec::from(["x-file-name", "origin", "cookie", "traceparent"].map(upload_with));
    let transcript = format!("/v1/conversations/{}/transcript?format=", chat.id);
    for path in ["/v1/attachments/", "/widget/", "/auth/oidc/callback?state=", &transcript] {
        requests.push(client.build_request(Method::GET, &format!("{path}{line}"), &chat.token));
    }

    requests.push(client.build_upload_request(&chat.id, &line));
    let mut results = Vec::new();
    for request in requests {
        results.push(client.call(request, "text").await.map(drop));
    }
    Ok(results)
}

/// The tokens of the stolen agent and the stolen supervisor.
async fn sign_in_staff(attacker: &Attacker) -> Result<[String; 2], Rejection> {
    let client = &attacker.client;
    let site = &attacker.site;
    Ok([client.sign_in(&site.stolen_agent).await?, client.sign_in(&site.stolen_supervisor).await?])
}

/// All roles send their requests about one new chat at the same time.
async fn send_from_all_roles(
    attacker: &Attacker,
    staff: &[String; 2],
    round: usize,
    encode_all: impl Fn(&mut RequestGenerator) -> EncodedRequests,
) -> Result<Vec<Result<(), Rejection>>, Rejection> {
    let chat = attacker.start_chat().await?;
    let tokens = [&chat.token, &staff[0], &staff[1]];
    let people = tokens.iter().filter_map(|token| read_token_subject(token)).collect();
    let mut generator = RequestGenerator::new(round, &chat.id, people);
    let roles = tokens.map(|token| send_as_person(attacker, token, encode_all(&mut generator)));
    Ok(try_join_all(roles).await?.into_iter().flatten().collect())
}

pub(super) fn read_token_subject(token: &str) -> Option<String> {
    let claims = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    Some(serde_json::from_slice::<serde_json::Value>(&claims).ok()?["sub"].as_str()?.to_owned())
}

async fn send_as_person(
    attacker: &Attacker,
    token: &str,
    mut requests: EncodedRequests,
) -> Result<Vec<Result<(), Rejection>>, Rejection> {
    // The calls come last, because one of them erases the chat.
    requests.sort_by_key(|(request, _)| matches!(request, SchemaRequest::Call { .. }));
    let mut connection = attacker.connect(token).await?;
    let client = &attacker.client;
    let mut results = Vec::new();
    for (request, encoded) in requests {
        let result = match request {
            SchemaRequest::Live(_) => send_live_request(&mut connection, &encoded).await,
            SchemaRequest::Call { method, .. } => {
                let call =
                    client.call(client.build_grpc_request(method, token), grpc_message(&encoded));
                timeout(CALL_PATIENCE, call).await.map_or(Ok(()), |answer| answer.map(drop))
            }
        };

        match &result {
            Err(rejection) if is_server_bug(rejection) => {
                attacker.report_breach(format!("{request} was answered with {rejection}"));
            }
            Err(rejection) if rejection.is_disconnect() => {
                connection = attacker.connect(token).await?
            }
            _ => {}
        }
        results.push(result);
        sleep(REQUEST_PAUSE).await;
    }
    Ok(results)
}

async fn send_live_request(connection: &mut LiveConnection, frame: &[u8]) -> Result<(), Rejection> {
    let request = ClientFrame::decode(frame).map_err(Rejection::other)?.request;
    let request = request.ok_or(Rejection::other("an empty request"))?;
    if matches!(request, Request::Pong(_) | Request::Typing(_)) {
        return connection.send_batch(vec![request]).await;
    }
    connection.request_all(vec![request]).await?.remove(0).map(drop)
}

fn is_server_bug(rejection: &Rejection) -> bool {
    match rejection {
        Rejection::Request(error) => error.code() == ErrorCode::Internal,
        Rejection::Grpc(code) => matches!(code, tonic::Code::Internal | tonic::Code::Unknown),
        _ => false,
    }
}
