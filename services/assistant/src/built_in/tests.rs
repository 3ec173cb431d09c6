//! Downloads a tiny model from a hub on loopback.

use super::download::{ModelSetupError, PinnedFile};
use super::loaded::hash_file;
use super::*;
use axum::Router;
use axum::extract::Path as UrlPath;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Redirect;
use axum::routing::get;
use frontdesk_desk_core::knowledge::models::ModelEndpoint;
use frontdesk_desk_fakes::FakeDesk;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_embeddings::MODEL_FILES;
use frontdesk_runtime::tasks;
use std::fs;

const WEIGHTS: &str = "model.safetensors";

fn tiny_model() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/models/tiny-bert")
}

async fn serve_file(
    UrlPath((behaviour, name)): UrlPath<(String, String)>,
    headers: HeaderMap,
) -> (StatusCode, Vec<u8>) {
    let bytes = fs::read(tiny_model().join(&name)).unwrap();
    let range = headers["range"].to_str().unwrap();
    let offset: usize = range.trim_start_matches("bytes=").trim_end_matches('-').parse().unwrap();
    match behaviour.as_str() {
        "ranges" if offset > 0 || name != WEIGHTS => {
            (StatusCode::PARTIAL_CONTENT, bytes[offset..].to_vec())
        }
        "forged" if name == WEIGHTS => (StatusCode::OK, vec![0; bytes.len()]),
        "whole" | "forged" => (StatusCode::OK, bytes),
        _ => (StatusCode::SERVICE_UNAVAILABLE, Vec::new()),
    }
}

/// The hub redirects each request, as the real one does.
async fn model_from_hub(behaviour: &str, folder: &Path) -> BuiltInModel {
    let redirect = |UrlPath(rest): UrlPath<String>| async move {
        Redirect::temporary(&format!("/files/{rest}"))
    };
    let routes = Router::new()
        .route("/hub/{*rest}", get(redirect))
        .route("/files/{behaviour}/{*name}", get(serve_file));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/hub/{behaviour}", listener.local_addr().unwrap());
    tasks::spawn("test.hub", axum::serve(listener, routes).into_future());

    let pin = |name: &'static str| {
        let path = tiny_model().join(name);
        PinnedFile {
            name,
            bytes: path.metadata().unwrap().len(),
            sha256: hash_file(&path).unwrap().leak(),
        }
    };
    let files = Vec::from(MODEL_FILES.map(pin)).leak();
    BuiltInModel::from_source(ModelSource::Hub(ModelDownload { url, files, folder: folder.into() }))
}

fn switched_on() -> ModelSettings {
    ModelSettings { uses_built_in_model: true, ..ModelSettings::default() }
}

async fn follow_site(model: &BuiltInModel, site: ModelSettings) -> Result<(), ModelSetupError> {
    let desk = FakeDesk::default();
    desk.change_config(|config| config.models = site);
    model.load_or_free(&*<dyn Desk>::from_stand_in(Arc::new(desk))).await
}

#[tokio::test]
async fn model_is_fetched_and_held_only_while_a_site_wants_it() {
    let folder = tempfile::tempdir().unwrap();
    let model = model_from_hub("whole", folder.path()).await;

    follow_site(&model, ModelSettings::default()).await.unwrap();
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);

    follow_site(&model, switched_on()).await.unwrap();
    let loaded = Arc::downgrade(&model.find_for(&switched_on()).unwrap());
    assert_eq!(model.read_status().state, BuiltInModelState::Ready);
    assert!(model.find_for(&ModelSettings::default()).is_none());

    follow_site(&model, ModelSettings::default()).await.unwrap();
    assert!(loaded.upgrade().is_none());
}

#[tokio::test]
async fn interrupted_download_continues_and_then_needs_no_hub() {
    for behaviour in ["ranges", "whole"] {
        let folder = tempfile::tempdir().unwrap();
        let weights = fs::read(tiny_model().join(WEIGHTS)).unwrap();
        fs::write(folder.path().join(WEIGHTS), &weights[..1_000]).unwrap();
        let without_hub = model_from_hub("away", folder.path()).await;
        let error = follow_site(&without_hub, switched_on()).await.unwrap_err();
        assert!(error.to_string().contains("503"), "{error}");

        follow_site(&model_from_hub(behaviour, folder.path()).await, switched_on()).await.unwrap();

        follow_site(&without_hub, switched_on()).await.unwrap();
        assert_eq!(without_hub.read_status().state, BuiltInModelState::Ready);
    }
}

#[tokio::test]
async fn forged_model_is_deleted_and_never_loaded() {
    let folder = tempfile::tempdir().unwrap();
    let model = model_from_hub("forged", folder.path()).await;

    follow_site(&model, switched_on()).await.unwrap_err();

    let reason = "the downloaded model.safetensors has the wrong checksum".into();
    assert_eq!(model.read_status().state, BuiltInModelState::Failed { reason });
    assert!(model.find_for(&switched_on()).is_none());
    assert!(!folder.path().join(WEIGHTS).exists());
}

#[tokio::test]
async fn operator_folder_serves_every_site_without_an_endpoint() {
    let model = BuiltInModel::load(&tiny_model()).unwrap();
    let other = LoadedModel::load(&tiny_model().with_file_name("tiny-xlm-roberta")).unwrap();
    let with_endpoint =
        ModelSettings { embeddings: Some(ModelEndpoint::default()), ..switched_on() };
    let texts = vec!["my parcel".to_owned(); 20];

    let loaded = model.find_for(&ModelSettings::default()).unwrap();
    let questions = loaded.embed(EmbeddingWork::Question, &texts).await.unwrap();

    assert_eq!(questions.len(), 20);
    assert_eq!(loaded.embed(EmbeddingWork::Examples, &texts).await.unwrap(), questions);
    assert_ne!(loaded.embed(EmbeddingWork::Sections, &texts).await.unwrap(), questions);
    assert_ne!(loaded.id(), other.id());
    assert!(model.find_for(&with_endpoint).is_none());
}
