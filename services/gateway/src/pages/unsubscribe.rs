//! `/v1/unsubscribe/{site}/{token}`: the link to unsubscribe in automatic mails. Only `POST` changes
//! anything, because mail scanners open links. Mail programs send it with one click (RFC 8058).

use crate::admission::http_error::HttpError;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::pages::PagesState;
use crate::pages::plain_page::build_plain_page;
use axum::extract::{Path, Query, State};
use axum::response::Response;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use maud::html;
use serde::Deserialize;
use std::sync::Arc;

struct UnsubscribeTexts {
    language: &'static str,
    question: &'static str,
    button: &'static str,
    confirmation: &'static str,
    explanation: &'static str,
}

/// English first.
static TEXTS: [UnsubscribeTexts; 5] = [
    UnsubscribeTexts {
        language: "en",
        question: "Stop automatic mails?",
        button: "Unsubscribe",
        confirmation: "You have unsubscribed",
        explanation: "You still get the team's answers to your own questions.",
    },
    UnsubscribeTexts {
        language: "de",
        question: "Automatische E-Mails abbestellen?",
        button: "Abbestellen",
        confirmation: "Sie haben die E-Mails abbestellt",
        explanation: "Antworten des Teams auf Ihre eigenen Fragen erhalten Sie weiterhin.",
    },
    UnsubscribeTexts {
        language: "es",
        question: "¿Dejar de recibir correos automáticos?",
        button: "Darse de baja",
        confirmation: "Se ha dado de baja",
        explanation: "Seguirá recibiendo las respuestas del equipo a sus propias preguntas.",
    },
    UnsubscribeTexts {
        language: "fr",
        question: "Ne plus recevoir d’e-mails automatiques ?",
        button: "Se désabonner",
        confirmation: "Votre désabonnement est enregistré",
        explanation: "Vous recevrez toujours les réponses de l’équipe à vos propres questions.",
    },
    UnsubscribeTexts {
        language: "zh",
        question: "要退订自动邮件吗？",
        button: "退订",
        confirmation: "您已退订",
        explanation: "您仍会收到团队对您所提问题的回复。",
    },
];

#[derive(Debug, Deserialize)]
pub(crate) struct UnsubscribeQuery {
    #[serde(default)]
    language: String,
}

enum UnsubscribeStep {
    Question,
    Confirmation,
}

pub(crate) async fn serve_unsubscribe_question(
    State(shared): State<Arc<PagesState>>,
    Path((site, token)): Path<(String, String)>,
    Query(query): Query<UnsubscribeQuery>,
) -> Result<Response, HttpError> {
    let site: SiteId = site.parse()?;
    let call = shared.deps.courier.outgoing_mail.check_unsubscribe_token(&site, &token);
    with_deadline(CALL_DEADLINE, "courier", call).await?;
    Ok(build_unsubscribe_page(&shared, &site, &query, UnsubscribeStep::Question).await?)
}

pub(crate) async fn serve_unsubscribe(
    State(shared): State<Arc<PagesState>>,
    Path((site, token)): Path<(String, String)>,
    Query(query): Query<UnsubscribeQuery>,
) -> Result<Response, HttpError> {
    let site: SiteId = site.parse()?;
    let call = shared.deps.courier.outgoing_mail.unsubscribe_mail_address(&site, &token);
    with_deadline(CALL_DEADLINE, "courier", call).await?;
    Ok(build_unsubscribe_page(&shared, &site, &query, UnsubscribeStep::Confirmation).await?)
}

async fn build_unsubscribe_page(
    shared: &PagesState,
    site: &SiteId,
    query: &UnsubscribeQuery,
    step: UnsubscribeStep,
) -> Result<Response, ApiError> {
    let site = shared.deps.load_site(site).await?;
    let texts = TEXTS.iter().find(|texts| texts.language == query.language).unwrap_or(&TEXTS[0]);
    let (heading, button) = match step {
        UnsubscribeStep::Question => (texts.question, Some(texts.button)),
        UnsubscribeStep::Confirmation => (texts.confirmation, None),
    };
    let body = html! {
        main class="card alone stack" {
            p class="muted" { (site.title) }
            h1 { (heading) }
            p { (texts.explanation) }
            @if let Some(label) = button { form method="post" { button { (label) } } }
        }
    };
    Ok(build_plain_page(texts.language, heading, &body))
}
