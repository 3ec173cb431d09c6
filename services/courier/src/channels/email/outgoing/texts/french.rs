//! The words of emails in French.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "fr",
    attribution: "Le {time}, {sender} a écrit :",
    time_patterns: ["%d/%m/%Y", " à %H:%M"],
    answers_subject: "Votre conversation avec {site}",
    answers_heading: "Vous avez une nouvelle réponse",
    automatic_answer: "Ceci est une réponse automatique. Répondez-y pour joindre un conseiller.",
    open_conversation: "Ouvrir la conversation",
    reply_hint: "Vous pouvez aussi répondre à cet e-mail.",
    survey_heading: "Donnez-nous votre avis",
    scale_hint: "Ou répondez par une simple note, de {min} (mauvais) à {max} (excellent).",
    file: "Fichier",
    you: "Vous",
    reference: "Référence",
    transcript_subject: "Transcription de votre conversation avec {site}",
    transcript_shortened: "La conversation est longue : cet e-mail n’en montre que la fin.",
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
    security_subject: "{site} : activité liée à la sécurité",
    security_omitted: "La liste ci-dessous omet d'autres actions ({count}). Consultez le journal d'audit.",
    security_text: "Quelqu’un a demandé ces actions en tant qu’administrateur. Si vous vous y \
        attendiez, il n’y a rien à faire. Sinon, déconnectez cette personne de tous \
        ses appareils, faites changer le mot de passe et lisez le journal d’audit, qui \
        liste chaque action.",
    health_subject: "{site} : un problème demande votre attention",
    open_health: "Voir quoi faire",
    mail_server_is_back: "Le serveur de messagerie était en panne et vient d’accepter cet e-mail. Les réponses en attente suivent.",
    off_call_subject: "Vous n’êtes plus d’astreinte",
    off_call_text: "Votre appareil ne reçoit plus de notifications, et vous risquez donc de \
        manquer un client qui attend. Pour reprendre l’astreinte, ouvrez Frontdesk \
        sur cet appareil.",
    test_subject: "E-mail de test de {site}",
    test_text: "Vos réglages d’e-mail fonctionnent. Les clients voient cet expéditeur.",
};
