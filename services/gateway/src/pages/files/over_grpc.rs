//! `AttachmentService`: uploads and downloads over gRPC. This module only converts messages, and
//! allows nothing. `attachments` has the rules, which the HTTP routes use too.

use super::attachments::{find_readable_file, store_upload};
use super::upload_body::{UploadSource, unfinished_upload_error};
use crate::admission::call_traces::{TracedRoute, trace_grpc_call};
use crate::admission::file_transfers::{PROGRESS_DEADLINE, attachment_to_proto};
use crate::admission::http_error::HttpError;
use crate::admission::listener::UPLOAD_METHOD_PATH;
use crate::admission::peer_address::PeerAddress;
use crate::deps::FileChunks;
use crate::identity::http_callers::{ConversationCaller, authenticate_participant};
use crate::pages::state::PagesState;
use axum::Router;
use axum::http::Extensions;
use axum::middleware::from_fn_with_state;
use axum::routing::{MethodRouter, post_service};
use bytes::Bytes;
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_proto::method::StreamRequest as _;
use frontdesk_proto::v1::attachment_service_server::{AttachmentService, AttachmentServiceServer};
use frontdesk_proto::v1::{
    Attachment, DownloadAttachmentRequest, DownloadAttachmentResponse, UploadAttachmentRequest,
};
use frontdesk_rpc::ApiError;
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::codec::CompressionEncoding;
use tonic::metadata::MetadataMap;
use tonic::{Code, Request, Response, Status, Streaming};

const MAX_CHUNK_BYTES: usize = 64 * 1024;
/// Leaves room for the other fields of the first message.
const MAX_REQUEST_BYTES: usize = MAX_CHUNK_BYTES + 4 * 1024;

pub(crate) fn attachment_routes(shared: Arc<PagesState>) -> Router {
    let server = AttachmentServiceServer::new(GrpcAttachments(shared))
        .accept_compressed(CompressionEncoding::Gzip)
        .max_decoding_message_size(MAX_REQUEST_BYTES);
    let add_route = |router: Router, (name, path): (&'static str, &'static str)| {
        let traced = TracedRoute::of_grpc_method(name).with_grpc_path(path);
        let route: MethodRouter = post_service(server.clone());
        router.route(path, route.route_layer(from_fn_with_state(traced, trace_grpc_call)))
    };
    let methods = [
        ("UploadAttachment", UPLOAD_METHOD_PATH),
        ("DownloadAttachment", DownloadAttachmentRequest::PATH),
    ];
    methods.into_iter().fold(Router::new(), add_route)
}

struct GrpcAttachments(Arc<PagesState>);

impl GrpcAttachments {
    async fn authenticate(
        &self,
        metadata: MetadataMap,
        extensions: Extensions,
        scope: ApiKeyScope,
    ) -> Result<ConversationCaller, HttpError> {
        let peer = extensions.get::<PeerAddress>().copied().unwrap_or_default();
        Ok(authenticate_participant(&self.0, peer, &metadata.into_headers(), scope).await?)
    }
}

#[async_trait::async_trait]
impl AttachmentService for GrpcAttachments {
    type DownloadAttachmentStream = BoxStream<'static, Result<DownloadAttachmentResponse, Status>>;

    async fn upload_attachment(
        &self,
        request: Request<Streaming<UploadAttachmentRequest>>,
    ) -> Result<Response<Attachment>, Status> {
        let (metadata, extensions, mut messages) = request.into_parts();
        let caller = self.authenticate(metadata, extensions, ApiKeyScope::Send).await?;
        let first = timeout(PROGRESS_DEADLINE, messages.message()).await;
        let first =
            first.map_err(|_| unfinished_upload_error())?.map_err(unreadable_message_error)?;
        let UploadAttachmentRequest { conversation_id, name, size, chunk } =
            first.unwrap_or_default();
        if size == 0 {
            let reason = "must be the file's size, at least 1, in the first message";
            return Err(HttpError::from(ApiError::invalid_field("size", reason)).into());
        }

        let (sender, receiver) = mpsc::channel(1);
        let source = UploadSource {
            file_name: clean_file_name(&name),
            declared_bytes: Some(size as usize),
            chunks: stream::iter([Ok(Bytes::from(chunk))])
                .chain(ReceiverStream::new(receiver))
                .boxed(),
        };
        let mut storing = pin!(store_upload(self.0.clone(), caller, &conversation_id, source));
        let stored = tokio::select! {
            stored = &mut storing => stored,
            () = forward_chunks(messages, sender) => storing.await,
        };
        Ok(Response::new(attachment_to_proto(stored?)))
    }

    async fn download_attachment(
        &self,
        request: Request<DownloadAttachmentRequest>,
    ) -> Result<Response<Self::DownloadAttachmentStream>, Status> {
        let (metadata, extensions, request) = request.into_parts();
        let caller = self.authenticate(metadata, extensions, ApiKeyScope::Read).await?;
        let file = find_readable_file(&self.0, caller, &request.attachment_id).await?;
        let (record, place, chunks) = file.open_for_download(&self.0).await?;

        let attachment = Some(attachment_to_proto(record));
        let first = DownloadAttachmentResponse { attachment, chunk: Vec::new() };
        let messages = stream::iter([Ok(first)]).chain(chunks_to_messages(chunks));
        let mut response = Response::new(messages.boxed());
        response.extensions_mut().insert(place);
        Ok(response)
    }
}

/// Runs in the call's task and not in that of the upload, because only the call pays for its busy
/// time. Unpacking a message can cost far more than its size suggests.
async fn forward_chunks(
    mut messages: Streaming<UploadAttachmentRequest>,
    chunks: mpsc::Sender<Result<Bytes, HttpError>>,
) {
    while let Some(message) = messages.next().await {
        let chunk = message.map(|message| message.chunk.into()).map_err(unreadable_message_error);
        if chunks.send(chunk).await.is_err() {
            return;
        }
    }
}

fn unreadable_message_error(status: Status) -> HttpError {
    // The second code is that of a compressed message.
    if matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted) {
        ApiError::invalid_field("chunk", "is at most 64 KiB, so send the file in parts").into()
    } else {
        unfinished_upload_error()
    }
}

fn chunks_to_messages(
    chunks: FileChunks<'static>,
) -> BoxStream<'static, Result<DownloadAttachmentResponse, Status>> {
    let to_message =
        |part: &[u8]| DownloadAttachmentResponse { attachment: None, chunk: part.into() };
    let split_chunk = move |chunk: std::io::Result<Bytes>| {
        stream::iter(match chunk {
            Ok(bytes) => Vec::from_iter(bytes.chunks(MAX_CHUNK_BYTES).map(to_message).map(Ok)),
            Err(error) => {
                let error = ApiError::unavailable(format!("cannot read the file: {error}"));
                vec![Err(Status::from(HttpError::from(error)))]
            }
        })
    };
    chunks.flat_map(split_chunk).boxed()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{GatewayFixture, with_token};
    use frontdesk_desk_core::sites::configuration::AttachmentState;
    use frontdesk_proto::v1::attachment_service_client::AttachmentServiceClient;
    use futures::TryStreamExt as _;

    /// Uploads to a new conversation of this visitor.
    async fn upload(
        fixture: &GatewayFixture,
        token: &str,
        size: u32,
        chunks: Vec<Vec<u8>>,
    ) -> Result<Attachment, Status> {
        let conversation_id = fixture.connect(token.into()).await.start_conversation().await;
        let name = "../a.txt".into();
        let mut messages =
            vec![UploadAttachmentRequest { conversation_id, name, size, chunk: Vec::new() }];
        for chunk in chunks {
            messages.push(UploadAttachmentRequest { chunk, ..Default::default() });
        }

        let mut client = AttachmentServiceClient::new(fixture.connect_grpc().await)
            .send_compressed(CompressionEncoding::Gzip);
        let answer = client.upload_attachment(with_token(token, stream::iter(messages))).await;
        answer.map(Response::into_inner)
    }

    #[tokio::test]
    async fn uploaded_file_comes_back_in_parts_and_only_to_its_readers() {
        let fixture = GatewayFixture::start().await;
        let token = fixture.new_visitor_token();
        let chunks = vec![vec![b'a'; MAX_CHUNK_BYTES], vec![b'b'; MAX_CHUNK_BYTES], vec![b'c']];
        let content = chunks.concat();
        let file = upload(&fixture, &token, content.len() as u32, chunks).await.unwrap();
        let mut client = AttachmentServiceClient::new(fixture.connect_grpc().await);
        let request = DownloadAttachmentRequest { attachment_id: file.id.clone() };

        let download = client.download_attachment(with_token(&token, request.clone())).await;
        let parts: Vec<_> = download.unwrap().into_inner().try_collect().await.unwrap();
        let stranger = with_token(&fixture.new_visitor_token(), request);

        assert_eq!((&*file.name, &*file.media_type), ("a.txt", "text/plain"));
        assert_eq!(parts[0].attachment, Some(file));
        assert!(parts.iter().all(|part| part.chunk.len() <= MAX_CHUNK_BYTES));
        assert_eq!(Vec::from_iter(parts.into_iter().flat_map(|part| part.chunk)), content);
        assert_eq!(client.download_attachment(stranger).await.unwrap_err().code(), Code::NotFound);
    }

    #[test]
    fn stalled_upload_may_be_repeated() {
        assert_eq!(Status::from(unfinished_upload_error()).code(), Code::Unavailable);
    }

    #[tokio::test]
    async fn upload_that_breaks_a_rule_names_it_and_is_not_kept() {
        let fixture = GatewayFixture::start().await;
        for (size, chunk_bytes, problem) in [
            (0, 5, "size"),
            (6, 5, "shorter than its declared size"),
            (4, 5, "longer than its declared size"),
            (u32::MAX, 5, "a file is at most"),
            (1 << 20, 1 << 20, "64 KiB"),
        ] {
            let token = fixture.new_visitor_token();

            let answer = upload(&fixture, &token, size, vec![vec![b'x'; chunk_bytes]]).await;

            let status = answer.unwrap_err();
            assert_eq!(status.code(), Code::InvalidArgument, "{status}");
            assert!(status.message().contains(problem), "{status}");
        }
        let records = fixture.desk.attachments.lock();
        assert!(records.values().all(|record| record.state == AttachmentState::Pending));
    }
}
