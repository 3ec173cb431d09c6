//! The words of emails in German.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "de",
    attribution: "Am {time} schrieb {sender}:",
    time_patterns: ["%d.%m.%Y", " um %H:%M"],
    answers_subject: "Ihr Gespräch mit {site}",
    answers_heading: "Sie haben eine neue Antwort",
    automatic_answer: "Dies ist eine automatische Antwort. \
        Antworten Sie darauf, um unser Team zu erreichen.",
    open_conversation: "Gespräch öffnen",
    reply_hint: "Sie können auch auf diese E-Mail antworten.",
    survey_heading: "Sagen Sie uns Ihre Meinung",
    scale_hint: "Oder antworten Sie nur mit einer Zahl von {min} (schlecht) bis {max} (sehr gut).",
    file: "Datei",
    you: "Sie",
    reference: "Referenz",
    transcript_subject: "Verlauf Ihres Gesprächs mit {site}",
    transcript_shortened: "Das Gespräch ist lang, daher zeigt diese E-Mail nur sein Ende.",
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
    security_subject: "{site}: sicherheitsrelevante Aktivität",
    security_omitted: "Die Liste unten lässt weitere Aktionen aus ({count}). Sie stehen im Audit-Log.",
    security_text: "Jemand hat diese Aktionen als Administrator angefordert. Wenn Sie das erwartet \
        haben, ist nichts zu tun. Andernfalls melden Sie die Person auf allen Geräten \
        ab, lassen Sie das Passwort ändern und lesen Sie das Audit-Protokoll, das jede \
        Aktion aufführt.",
    health_subject: "{site}: Eine Störung braucht Ihre Aufmerksamkeit",
    open_health: "Abhilfe ansehen",
    mail_server_is_back: "Der Mailserver war gestört und hat nun diese E-Mail angenommen. Wartende Antworten folgen.",
    off_call_subject: "Ihre Bereitschaft wurde beendet",
    off_call_text: "Ihr Gerät erhält keine Push-Nachrichten mehr, daher könnten Sie wartende \
        Kunden verpassen. Öffnen Sie Frontdesk auf diesem Gerät, um wieder in \
        Bereitschaft zu gehen.",
    test_subject: "Test-E-Mail von {site}",
    test_text: "Ihre E-Mail-Einstellungen funktionieren. Kunden sehen diesen Absender.",
};
