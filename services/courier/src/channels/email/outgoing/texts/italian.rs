//! The words of emails in Italian.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "it",
    attribution: "Il {time}, {sender} ha scritto:",
    time_patterns: ["%d/%m/%Y", " alle %H:%M"],
    answers_subject: "La tua conversazione con {site}",
    answers_heading: "Hai una nuova risposta",
    automatic_answer: "Questa è una risposta automatica. Rispondi per parlare con una persona.",
    open_conversation: "Apri la conversazione",
    reply_hint: "Puoi anche rispondere a questa e-mail.",
    survey_heading: "Dicci cosa ne pensi",
    scale_hint: "Puoi anche rispondere solo con un numero, da {min} (pessimo) a {max} (ottimo).",
    file: "File",
    you: "Tu",
    reference: "Riferimento",
    transcript_subject: "Trascrizione della tua conversazione con {site}",
    transcript_shortened: "La conversazione è lunga, quindi questa e-mail ne mostra solo la \
        fine.",
    time_zone: "Fuso orario",
    why_sent: "Questo indirizzo è stato indicato in una conversazione con {site}.",
    unsubscribe: "Non ricevere più e-mail automatiche",
    invitation_subject: "Invito al team di assistenza di {site}",
    invitation_text: "Scegli una password per iniziare a rispondere ai clienti. Il link funziona \
        una sola volta ed è valido per 7 giorni.",
    reset_subject: "Scegli una nuova password per {site}",
    reset_text: "Il link funziona una sola volta ed è valido per 24 ore. Se non lo hai richiesto, \
        ignora questa e-mail. La tua password non cambierà.",
    choose_password: "Scegli una password",
    security_subject: "{site}: attività relativa alla sicurezza",
    security_omitted: "L'elenco qui sotto omette altre azioni ({count}). Sono nel registro di audit.",
    security_text: "Qualcuno ha richiesto queste azioni come amministratore. Se le aspettavi, non \
        devi fare nulla. Altrimenti disconnetti quella persona da tutti i dispositivi, \
        fai cambiare la password e leggi il registro di audit, che elenca ogni azione.",
    health_subject: "{site}: un problema richiede la tua attenzione",
    open_health: "Scopri cosa fare",
    mail_server_is_back: "Il server di posta non funzionava e ora ha accettato questa e-mail. \
        Seguiranno le risposte in attesa.",
    off_call_subject: "Non sei più reperibile",
    off_call_text: "Il tuo dispositivo non riceve più notifiche, quindi potresti non accorgerti \
        di un cliente in attesa. Per tornare reperibile, apri Frontdesk su quel \
        dispositivo.",
    test_subject: "E-mail di prova da {site}",
    test_text: "Le impostazioni e-mail funzionano. I clienti vedono questo mittente.",
};
