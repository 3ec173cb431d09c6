//! The words of emails in Portuguese.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "pt",
    attribution: "Em {time}, {sender} escreveu:",
    time_patterns: ["%d/%m/%Y", " às %H:%M"],
    answers_subject: "Sua conversa com {site}",
    answers_heading: "Você tem uma nova resposta",
    automatic_answer: "Esta é uma resposta automática. \
        Responda se precisar falar com uma pessoa.",
    open_conversation: "Abrir a conversa",
    reply_hint: "Você também pode responder a este e-mail.",
    survey_heading: "Conte o que você achou",
    scale_hint: "Você também pode responder só com um número, de {min} (pior) a {max} (melhor).",
    file: "Arquivo",
    you: "Você",
    reference: "Referência",
    transcript_subject: "Transcrição da sua conversa com {site}",
    transcript_shortened: "A conversa é longa, por isso este e-mail mostra apenas o final.",
    time_zone: "Fuso horário",
    why_sent: "Este endereço foi informado em uma conversa com {site}.",
    unsubscribe: "Parar de receber e-mails automáticos",
    invitation_subject: "Convite para a equipe de suporte de {site}",
    invitation_text: "Escolha uma senha para começar a atender os clientes. O link funciona uma \
        vez e vale por 7 dias.",
    reset_subject: "Escolha uma nova senha para {site}",
    reset_text: "O link funciona uma vez e vale por 24 horas. Se você não o solicitou, ignore este \
        e-mail. Sua senha continuará a mesma.",
    choose_password: "Escolher uma senha",
    security_subject: "{site}: atividade relacionada à segurança",
    security_omitted: "A lista abaixo omite outras ações ({count}). Consulte o registro de auditoria.",
    security_text: "Alguém solicitou estas ações como administrador. Se você as esperava, não \
        precisa fazer nada. Caso contrário, desconecte essa pessoa de todos os \
        dispositivos, peça a troca da senha e leia o registro de auditoria, que lista \
        cada ação.",
    health_subject: "{site}: um problema precisa da sua atenção",
    open_health: "Ver o que fazer",
    mail_server_is_back: "O servidor de e-mail estava com falha e agora aceitou este e-mail. As \
        respostas pendentes serão enviadas em seguida.",
    off_call_subject: "Você não está mais de plantão",
    off_call_text: "Seu dispositivo não recebe mais notificações, então você pode deixar de ver \
        um cliente que está esperando. Para voltar ao plantão, abra o Frontdesk \
        nesse dispositivo.",
    test_subject: "E-mail de teste de {site}",
    test_text: "Suas configurações de e-mail funcionam. Os clientes veem este remetente.",
};
