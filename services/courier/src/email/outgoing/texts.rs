//! The words that Frontdesk adds to mails. `{site}` stands for the site's title.

use super::survey::SurveyScale;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::language::Language;
use frontdesk_core::site::SiteConfig;

pub(super) struct EmailTexts {
    pub(super) language: &'static str,
    pub(super) attribution: &'static str,
    pub(super) reply_marker: &'static str,
    pub(super) answers_subject: &'static str,
    pub(super) answers_heading: &'static str,
    pub(super) open_conversation: &'static str,
    pub(super) reply_hint: &'static str,
    pub(super) survey_heading: &'static str,
    pub(super) scale_hint: &'static str,
    pub(super) file: &'static str,
    pub(super) you: &'static str,
    pub(super) reference: &'static str,
    pub(super) transcript_subject: &'static str,
    pub(super) transcript_shortened: &'static str,
    pub(super) verification_subject: &'static str,
    pub(super) verification_text: &'static str,
    pub(super) verify_address: &'static str,
    pub(super) time_zone: &'static str,
    pub(super) why_sent: &'static str,
    pub(super) unsubscribe: &'static str,
    pub(super) invitation_subject: &'static str,
    pub(super) invitation_text: &'static str,
    pub(super) reset_subject: &'static str,
    pub(super) reset_text: &'static str,
    pub(super) choose_password: &'static str,
    pub(super) health_subject: &'static str,
    pub(super) open_health: &'static str,
    pub(super) mail_server_is_back: &'static str,
    pub(super) off_call_subject: &'static str,
    pub(super) off_call_text: &'static str,
    pub(super) test_subject: &'static str,
    pub(super) test_text: &'static str,
}

/// English if there are no texts in the language.
pub(super) fn texts_for_language(tag: &str) -> &'static EmailTexts {
    match Language::from_tag(tag).as_ref().map(Language::as_str) {
        Some("de") => &GERMAN,
        Some("es") => &SPANISH,
        Some("fr") => &FRENCH,
        Some("zh") => &CHINESE,
        _ => &ENGLISH,
    }
}

pub(super) fn fill_in_site(text: &str, site_title: &str) -> String {
    text.replace("{site}", site_title)
}

/// The words around the messages in the emails of this conversation.
pub(crate) fn framing_words(site: &SiteConfig, summary: &ConversationSummary) -> String {
    let texts = texts_for_language(&summary.language);
    let reference = summary.reference.to_string();
    let stars_hint = SurveyScale::Stars.reply_hint(texts);
    let score_hint = SurveyScale::Score.reply_hint(texts);
    let ratings = Vec::from_iter(SurveyScale::Score.ratings().map(|one| one.to_string())).join(" ");
    let signatures = site.email.addresses.iter().filter_map(|own| own.signature.as_deref());
    let signatures = Vec::from_iter(signatures).join(" ");

    let parts = [
        texts.answers_heading,
        texts.survey_heading,
        texts.open_conversation,
        texts.reply_hint,
        &stars_hint,
        &score_hint,
        &ratings,
        &signatures,
        &site.title,
        texts.reference,
        &reference,
        texts.why_sent,
        texts.unsubscribe,
    ];
    fill_in_site(&parts.join(" "), &site.title)
}

static ENGLISH: EmailTexts = EmailTexts {
    language: "en",
    attribution: "On {time}, {sender} wrote:",
    reply_marker: "Please write your reply above this line",
    answers_subject: "Your conversation with {site}",
    answers_heading: "You have a new answer",
    open_conversation: "Open the conversation",
    reply_hint: "You can also reply to this email.",
    survey_heading: "Tell us what you think",
    scale_hint: "You can also reply with just a number, from {min} (worst) to {max} (best).",
    file: "File",
    you: "You",
    reference: "Reference",
    transcript_subject: "Transcript of your conversation with {site}",
    transcript_shortened: "The conversation is long, so this email shows only its end.",
    verification_subject: "Verify your email address for {site}",
    verification_text: "Open the link in the browser in which you chatted with us. If that was not \
        you, ignore this email.",
    verify_address: "Verify my address",
    time_zone: "Time zone",
    why_sent: "This address was given in a conversation with {site}.",
    unsubscribe: "Stop automatic emails",
    invitation_subject: "You are invited to the support team of {site}",
    invitation_text: "Choose a password to start answering customers. The link works once and is \
        valid for 7 days.",
    reset_subject: "Choose a new password for {site}",
    reset_text: "The link works once and is valid for 24 hours. If you did not ask for it, ignore \
        this email. Your password then stays the same.",
    choose_password: "Choose a password",
    health_subject: "{site}: a problem needs your attention",
    open_health: "See what to do",
    mail_server_is_back: "The mail server was not working, and has now accepted this email. Waiting replies follow.",
    off_call_subject: "You are no longer on call",
    off_call_text: "Pushes no longer reach your device. Open Frontdesk on it.",
    test_subject: "Test email from {site}",
    test_text: "Your email settings work. Customers see this sender and this design.",
};

static GERMAN: EmailTexts = EmailTexts {
    language: "de",
    attribution: "Am {time} schrieb {sender}:",
    reply_marker: "Bitte oberhalb dieser Zeile antworten",
    answers_subject: "Ihr Gespräch mit {site}",
    answers_heading: "Sie haben eine neue Antwort",
    open_conversation: "Gespräch öffnen",
    reply_hint: "Sie können auch auf diese E-Mail antworten.",
    survey_heading: "Sagen Sie uns Ihre Meinung",
    scale_hint: "Oder antworten Sie nur mit einer Zahl von {min} (schlecht) bis {max} (sehr gut).",
    file: "Datei",
    you: "Sie",
    reference: "Referenz",
    transcript_subject: "Verlauf Ihres Gesprächs mit {site}",
    transcript_shortened: "Das Gespräch ist lang, daher zeigt diese E-Mail nur sein Ende.",
    verification_subject: "Bestätigen Sie Ihre E-Mail-Adresse für {site}",
    verification_text: "Öffnen Sie den Link in dem Browser, in dem Sie mit uns gechattet haben. \
        Falls das nicht Sie waren, ignorieren Sie diese E-Mail.",
    verify_address: "Adresse bestätigen",
    time_zone: "Zeitzone",
    why_sent: "Diese Adresse wurde in einem Gespräch mit {site} angegeben.",
    unsubscribe: "Automatische E-Mails abbestellen",
    invitation_subject: "Einladung in das Support-Team von {site}",
    invitation_text: "Wählen Sie ein Passwort, um Kunden zu antworten. Der Link funktioniert einmal \
        und gilt 7 Tage.",
    reset_subject: "Neues Passwort für {site} wählen",
    reset_text: "Der Link funktioniert einmal und gilt 24 Stunden. Wenn Sie ihn nicht angefordert \
        haben, ignorieren Sie diese E-Mail. Ihr Passwort bleibt dann unverändert.",
    choose_password: "Passwort wählen",
    health_subject: "{site}: Eine Störung braucht Ihre Aufmerksamkeit",
    open_health: "Abhilfe ansehen",
    mail_server_is_back: "Der Mailserver war gestört und hat nun diese E-Mail angenommen. Wartende Antworten folgen.",
    off_call_subject: "Ihre Bereitschaft wurde beendet",
    off_call_text: "Ihr Gerät erhält keine Push-Nachrichten mehr. Öffnen Sie dort Frontdesk.",
    test_subject: "Test-E-Mail von {site}",
    test_text: "Ihre E-Mail-Einstellungen funktionieren. Kunden sehen diesen Absender und diese \
        Gestaltung.",
};

static SPANISH: EmailTexts = EmailTexts {
    language: "es",
    attribution: "El {time}, {sender} escribió:",
    reply_marker: "Escriba su respuesta encima de esta línea",
    answers_subject: "Su conversación con {site}",
    answers_heading: "Tiene una nueva respuesta",
    open_conversation: "Abrir la conversación",
    reply_hint: "También puede responder a este correo.",
    survey_heading: "Díganos su opinión",
    scale_hint: "También puede responder solo con un número, de {min} (peor) a {max} (mejor).",
    file: "Archivo",
    you: "Usted",
    reference: "Referencia",
    transcript_subject: "Transcripción de su conversación con {site}",
    transcript_shortened: "La conversación es larga, así que este correo solo muestra el final.",
    verification_subject: "Verifique su dirección de correo para {site}",
    verification_text: "Abra el enlace en el navegador en el que chateó con nosotros. Si no fue \
        usted, ignore este correo.",
    verify_address: "Verificar mi dirección",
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
    health_subject: "{site}: un problema requiere su atención",
    open_health: "Ver qué hacer",
    mail_server_is_back: "El servidor de correo fallaba y ya ha aceptado este correo. Las respuestas en espera saldrán ahora.",
    off_call_subject: "Ya no estás de guardia",
    off_call_text: "Tu dispositivo ya no recibe notificaciones. Abre Frontdesk en él.",
    test_subject: "Correo de prueba de {site}",
    test_text: "Su configuración de correo funciona. Los clientes ven este remitente y este diseño.",
};

static FRENCH: EmailTexts = EmailTexts {
    language: "fr",
    attribution: "Le {time}, {sender} a écrit :",
    reply_marker: "Veuillez répondre au-dessus de cette ligne",
    answers_subject: "Votre conversation avec {site}",
    answers_heading: "Vous avez une nouvelle réponse",
    open_conversation: "Ouvrir la conversation",
    reply_hint: "Vous pouvez aussi répondre à cet e-mail.",
    survey_heading: "Donnez-nous votre avis",
    scale_hint: "Ou répondez par une simple note, de {min} (mauvais) à {max} (excellent).",
    file: "Fichier",
    you: "Vous",
    reference: "Référence",
    transcript_subject: "Transcription de votre conversation avec {site}",
    transcript_shortened: "La conversation est longue : cet e-mail n’en montre que la fin.",
    verification_subject: "Vérifiez votre adresse e-mail pour {site}",
    verification_text: "Ouvrez le lien dans le navigateur où vous avez discuté avec nous. Si ce \
        n’était pas vous, ignorez cet e-mail.",
    verify_address: "Vérifier mon adresse",
    time_zone: "Fuseau horaire",
    why_sent: "Cette adresse a été indiquée dans une conversation avec {site}.",
    unsubscribe: "Ne plus recevoir d’e-mails automatiques",
    invitation_subject: "Invitation à rejoindre l’équipe d’assistance de {site}",
    invitation_text: "Choisissez un mot de passe pour commencer à répondre aux clients. Le lien \
        fonctionne une fois et reste valable 7 jours.",
    reset_subject: "Choisissez un nouveau mot de passe pour {site}",
    reset_text: "Le lien fonctionne une fois et reste valable 24 heures. Si vous ne l’avez pas \
        demandé, ignorez cet e-mail. Votre mot de passe restera le même.",
    choose_password: "Choisir un mot de passe",
    health_subject: "{site} : un problème demande votre attention",
    open_health: "Voir quoi faire",
    mail_server_is_back: "Le serveur de messagerie était en panne et vient d’accepter cet e-mail. Les réponses en attente suivent.",
    off_call_subject: "Vous n’êtes plus d’astreinte",
    off_call_text: "Votre appareil ne reçoit plus de notifications. Ouvrez-y Frontdesk.",
    test_subject: "E-mail de test de {site}",
    test_text: "Vos réglages d’e-mail fonctionnent. Les clients voient cet expéditeur et cette \
        présentation.",
};

static CHINESE: EmailTexts = EmailTexts {
    language: "zh",
    attribution: "{sender} 于 {time} 写道：",
    reply_marker: "请在此行上方输入回复",
    answers_subject: "您与 {site} 的对话",
    answers_heading: "您有一条新回复",
    open_conversation: "打开对话",
    reply_hint: "您也可以直接回复此邮件。",
    survey_heading: "期待您的评价",
    scale_hint: "您也可以只回复一个数字：{min}（最差）到 {max}（最好）。",
    file: "文件",
    you: "您",
    reference: "编号",
    transcript_subject: "您与 {site} 的对话记录",
    transcript_shortened: "对话较长，此邮件仅显示最后一部分。",
    verification_subject: "请验证您在 {site} 留下的邮箱地址",
    verification_text: "请在与我们对话所用的浏览器中打开链接。如非本人操作，请忽略此邮件。",
    verify_address: "验证我的地址",
    time_zone: "时区",
    why_sent: "此地址是在与 {site} 的对话中提供的。",
    unsubscribe: "退订自动邮件",
    invitation_subject: "邀请您加入 {site} 的客服团队",
    invitation_text: "设置密码后即可开始回复客户。链接只能使用一次，7 天内有效。",
    reset_subject: "为 {site} 设置新密码",
    reset_text: "链接只能使用一次，24 小时内有效。如果不是您本人申请的，请忽略此邮件，您的密码不会改变。",
    choose_password: "设置密码",
    health_subject: "{site}：有故障需要处理",
    open_health: "查看处理方法",
    mail_server_is_back: "邮件服务器曾出现故障，现已接受这封邮件。等待中的回复将随后发出。",
    off_call_subject: "您的待命状态已结束",
    off_call_text: "您的设备已收不到推送。请在该设备上打开 Frontdesk。",
    test_subject: "来自 {site} 的测试邮件",
    test_text: "您的邮件设置正常。客户将看到此发件人和此样式。",
};
