//! The words of emails in Dutch.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "nl",
    attribution: "Op {time} schreef {sender}:",
    time_patterns: ["%d-%m-%Y", " om %H:%M"],
    answers_subject: "Uw gesprek met {site}",
    answers_heading: "U hebt een nieuw antwoord",
    automatic_answer: "Dit is een automatisch antwoord. \
        Reageer erop als je een medewerker nodig hebt.",
    open_conversation: "Gesprek openen",
    reply_hint: "U kunt ook op deze e-mail antwoorden.",
    survey_heading: "Laat ons weten wat u ervan vindt",
    scale_hint: "Of antwoord met alleen een cijfer, van {min} (slecht) tot {max} (uitstekend).",
    file: "Bestand",
    you: "U",
    reference: "Referentie",
    transcript_subject: "Verslag van uw gesprek met {site}",
    transcript_shortened: "Het gesprek is lang, dus deze e-mail toont alleen het einde.",
    time_zone: "Tijdzone",
    why_sent: "Dit adres is opgegeven in een gesprek met {site}.",
    unsubscribe: "Afmelden voor automatische e-mails",
    invitation_subject: "Uitnodiging voor het supportteam van {site}",
    invitation_text: "Kies een wachtwoord om klanten te kunnen antwoorden. De link werkt één keer \
        en is 7 dagen geldig.",
    reset_subject: "Kies een nieuw wachtwoord voor {site}",
    reset_text: "De link werkt één keer en is 24 uur geldig. Hebt u er niet om gevraagd? Negeer \
        dan deze e-mail. Uw wachtwoord blijft hetzelfde.",
    choose_password: "Wachtwoord kiezen",
    security_subject: "{site}: activiteit rond beveiliging",
    security_omitted: "De lijst hieronder laat meer acties weg ({count}). Ze staan in het auditlogboek.",
    security_text: "Iemand heeft deze acties als beheerder aangevraagd. Als u dit verwachtte, \
        hoeft u niets te doen. Meld die persoon anders op alle apparaten af, laat het \
        wachtwoord wijzigen en lees het auditlogboek, waarin elke actie staat.",
    health_subject: "{site}: een probleem vraagt uw aandacht",
    open_health: "Bekijk wat u kunt doen",
    mail_server_is_back: "De mailserver werkte niet en heeft deze e-mail nu geaccepteerd. \
        Wachtende antwoorden volgen.",
    off_call_subject: "U bent niet meer oproepbaar",
    off_call_text: "Uw apparaat ontvangt geen pushmeldingen meer, dus u kunt een wachtende klant \
        missen. Open Frontdesk op dat apparaat om weer oproepbaar te zijn.",
    test_subject: "Testmail van {site}",
    test_text: "Uw e-mailinstellingen werken. Klanten zien deze afzender.",
};
