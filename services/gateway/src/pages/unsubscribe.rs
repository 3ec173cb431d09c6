//! `/v1/unsubscribe/{site}/{token}`: the link to unsubscribe in automatic emails. Only `POST`
//! changes anything, because email scanners open links. Email clients send it with one click (RFC
//! 8058).

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use crate::pages::plain_page::build_plain_page;
use axum::extract::{Path, Query, State};
use axum::http::Method;
use axum::response::Response;
use frontdesk_core::ids::SiteId;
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
static TEXTS: [UnsubscribeTexts; 10] = [
    UnsubscribeTexts {
        language: "en",
        question: "Stop automatic emails?",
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
    UnsubscribeTexts {
        language: "it",
        question: "Non ricevere più e-mail automatiche?",
        button: "Annulla l’iscrizione",
        confirmation: "Hai annullato l’iscrizione",
        explanation: "Riceverai ancora le risposte del team alle tue domande.",
    },
    UnsubscribeTexts {
        language: "nl",
        question: "Afmelden voor automatische e-mails?",
        button: "Afmelden",
        confirmation: "U bent afgemeld",
        explanation: "U ontvangt nog wel de antwoorden van het team op uw eigen vragen.",
    },
    UnsubscribeTexts {
        language: "pt",
        question: "Parar de receber e-mails automáticos?",
        button: "Cancelar inscrição",
        confirmation: "Sua inscrição foi cancelada",
        explanation: "Você continuará recebendo as respostas da equipe às suas perguntas.",
    },
    UnsubscribeTexts {
        language: "ja",
        question: "自動メールの配信を停止しますか？",
        button: "配信を停止する",
        confirmation: "配信を停止しました",
        explanation: "お問い合わせへの返信は引き続きお届けします。",
    },
    UnsubscribeTexts {
        language: "ar",
        question: "هل تريد إيقاف الرسائل التلقائية؟",
        button: "إلغاء الاشتراك",
        confirmation: "تم إلغاء اشتراكك",
        explanation: "ستظل تتلقى ردود الفريق على أسئلتك.",
    },
];

#[derive(Debug, Deserialize)]
pub(crate) struct UnsubscribeQuery {
    #[serde(default)]
    language: String,
}

pub(crate) async fn serve_unsubscribe(
    State(shared): State<Arc<PagesState>>,
    Path((site, token)): Path<(String, String)>,
    Query(query): Query<UnsubscribeQuery>,
    method: Method,
) -> Result<Response, HttpError> {
    let site: SiteId = site.parse()?;
    let courier = &shared.deps.courier.outgoing_email;
    let is_confirmed = method == Method::POST;
    if is_confirmed {
        courier.unsubscribe_email_address(&site, &token).await?;
    } else {
        courier.check_unsubscribe_token(&site, &token).await?;
    }

    let site = shared.deps.load_site(&site).await?;
    let texts = TEXTS.iter().find(|texts| texts.language == query.language).unwrap_or(&TEXTS[0]);
    let heading = if is_confirmed { texts.confirmation } else { texts.question };
    let body = html! {
        main class="card alone stack" dir="auto" {
            p class="muted" { bdi { (site.title) } }
            h1 { (heading) }
            p { (texts.explanation) }
            @if !is_confirmed { form method="post" { button { (texts.button) } } }
        }
    };
    Ok(build_plain_page(texts.language, heading, &body))
}
