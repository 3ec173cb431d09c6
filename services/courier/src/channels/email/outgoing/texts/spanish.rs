//! The words of emails in Spanish.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "es",
    attribution: "El {time}, {sender} escribió:",
    time_patterns: ["%-d/%-m/%Y", " a las %H:%M"],
    answers_subject: "Su conversación con {site}",
    answers_heading: "Tiene una nueva respuesta",
    automatic_answer: "Esta es una respuesta automática. \
        Contesta si necesitas hablar con una persona.",
    open_conversation: "Abrir la conversación",
    reply_hint: "También puede responder a este correo.",
    survey_heading: "Díganos su opinión",
    scale_hint: "También puede responder solo con un número, de {min} (peor) a {max} (mejor).",
    file: "Archivo",
    you: "Usted",
    reference: "Referencia",
    transcript_subject: "Transcripción de su conversación con {site}",
    transcript_shortened: "La conversación es larga, así que este correo solo muestra el final.",
    time_zone: "Zona horaria",
    why_sent: "Esta dirección se indicó en una conversación con {site}.",
    unsubscribe: "Dejar de recibir correos automáticos",
    invitation_subject: "Invitación al equipo de soporte de {site}",
    invitation_text: "Elija una contraseña para empezar a atender a los clientes. El enlace funciona \
        una vez y es válido durante 7 días.",
    reset_subject: "Elija una nueva contraseña para {site}",
    reset_text: "El enlace funciona una vez y es válido durante 24 horas. Si no lo ha pedido, ignore \
        este correo. Su contraseña no cambiará.",
    choose_password: "Elegir una contraseña",
    security_subject: "{site}: actividad relacionada con la seguridad",
    security_omitted: "La lista siguiente omite más acciones ({count}). Consulte el registro de auditoría.",
    security_text: "Alguien ha solicitado estas acciones como administrador. Si las esperaba, no \
        tiene que hacer nada. Si no, cierre la sesión de esa persona en todos los \
        dispositivos, haga cambiar la contraseña y lea el registro de auditoría, que \
        recoge cada acción.",
    health_subject: "{site}: un problema requiere su atención",
    open_health: "Ver qué hacer",
    mail_server_is_back: "El servidor de correo fallaba y ya ha aceptado este correo. Las respuestas en espera saldrán ahora.",
    off_call_subject: "Ya no está de guardia",
    off_call_text: "Su dispositivo ya no recibe notificaciones, así que podría no ver a un \
        cliente que espera. Para volver a estar de guardia, abra Frontdesk en ese \
        dispositivo.",
    test_subject: "Correo de prueba de {site}",
    test_text: "Su configuración de correo funciona. Los clientes ven este remitente.",
};
