//! The phrases that ask for nothing, with commas between them. Case and accents make no difference.
//! No phrase may be a wish, a complaint, a yes or a no, alone or together with others.

pub(crate) const GREETINGS: &str = "\
    hi, hii, hiya, hi there, hey, hey there, hello, hello there, howdy, greetings, good morning, \
    good afternoon, good evening, good day, \
    hallo, guten tag, guten morgen, guten abend, moin, servus, grüß gott, grüezi, \
    hola, buenas, buenos días, buen día, buenas tardes, buenas noches, \
    bonjour, bonsoir, salut, coucou, ciao, buongiorno, buonasera, salve, \
    olá, oi, bom dia, boa tarde, boa noite, hoi, goedemorgen, goedemiddag, hej, hei, cześć, \
    dzień dobry, merhaba, selam, halo, привет, здравствуйте, добрый день, مرحبا, السلام عليكم, \
    שלום, 你好, 您好, 你们好, 嗨, 哈喽, 早上好, 下午好, 晚上好, 在吗, こんにちは, こんばんは, 안녕하세요";

/// Praise counts as thanks.
pub(crate) const THANKS: &str = "\
    thanks, thank you, thankyou, thank u, many thanks, thx, thanx, ty, tysm, cheers, \
    much appreciated, appreciate it, i appreciate it, great, perfect, awesome, excellent, \
    brilliant, wonderful, lovely, very good, very helpful, great service, great help, great job, \
    that helped, that helps, that worked, it worked, it works now, works now, all good, \
    friendly, very friendly, kind, very kind, helpful, very quick, very fast, good service, \
    excellent service, great support, amazing, fantastic, well done, freundlich, sehr freundlich, \
    sehr hilfreich, sehr schnell, amable, muy útil, aimable, très aimable, très utile, 服务很好, \
    danke, dankeschön, danke schön, danke sehr, vielen dank, vielen lieben dank, lieben dank, \
    besten dank, herzlichen dank, tausend dank, super, perfekt, prima, toll, sehr gut, \
    hat geklappt, das hat geholfen, \
    gracias, muchas gracias, muchísimas gracias, mil gracias, muy amable, genial, perfecto, \
    excelente, merci, merci bien, mille mercis, un grand merci, je vous remercie, parfait, \
    grazie, grazie mille, perfetto, obrigado, obrigada, muito obrigado, muito obrigada, valeu, \
    bedankt, dank je, dank je wel, dankjewel, dank u, dank u wel, tack, takk, kiitos, dziękuję, \
    tack så mycket, tusen takk, mange tak, kiitos paljon, dziękuję bardzo, hartelijk dank, \
    dzięki, děkuji, teşekkürler, teşekkür ederim, terima kasih, ευχαριστώ, спасибо, \
    спасибо большое, большое спасибо, дякую, شكرا, شكرا جزيلا, תודה, תודה רבה, \
    谢谢, 謝謝, 多谢, 感谢, 非常感谢, 太感谢了, 谢了, 辛苦了, 太好了, 很好, 很满意, 非常满意, \
    ありがとう, ありがとうございます, ありがとうございました, 감사합니다, 고맙습니다";

/// These may stand beside a greeting or thanks. Alone they are in doubt.
pub(crate) const COURTESIES: &str = "\
    ok, okay, oh, ah, cool, nice, got it, and, team, all, everyone, guys, dear, so much, \
    very much, a lot, a million, for your help, for the help, for all your help, for everything, \
    for your reply, for the quick reply, for your quick reply, for the quick help, for the info, \
    for the quick response, for the update, for letting me know, that's all, you too, bye, \
    goodbye, have a nice day, have a good day, have a great day, have a nice weekend, best, \
    regards, kind regards, best wishes, sincerely, sent from my iphone, quick and, fast and, \
    schnell und, rápido y, rapide et, warm regards, warmly, with kind regards, with best regards, \
    yours sincerely, yours faithfully, sincerely yours, all the best, rgds, br, \
    freundliche grüße, beste grüße, herzliche grüße, schöne grüße, grüße, mfg, vg, \
    atentamente, saludos cordiales, bien à vous, cordiali saluti, atenciosamente, \
    met vriendelijke groet, med vänliga hälsningar, pozdrawiam, с уважением, 此致, 敬礼, 祝好, \
    alles klar, und, zusammen, dir, ihnen, euch, für die hilfe, für ihre hilfe, für deine hilfe, \
    für die schnelle hilfe, für die antwort, für die schnelle antwort, für die info, tschüss, \
    schönen tag, schönen tag noch, gruß, viele grüße, liebe grüße, mit freundlichen grüßen, lg, \
    vale, y, por todo, por la ayuda, por tu ayuda, por su ayuda, saludos, un saludo, adiós, \
    et, beaucoup, infiniment, à vous, pour tout, pour votre aide, pour votre réponse, \
    bonne journée, bonne soirée, au revoir, cordialement, bien cordialement, \
    好的, 收到, 明白了, 知道了, 你, 您, 你们, 的帮助, 啦, 啊, 亲, 再见";

pub(crate) const ABSENCES: &str = "\
    out of office, out of the office, away from the office, on annual leave, automatic reply, \
    nicht im büro, außer haus, abwesend, fuera de la oficina, absent du bureau, absente du bureau, \
    fuori ufficio, 不在办公室, 自动回复";

/// These and numbers may stand only beside an absence.
pub(crate) const ABSENCE_DETAILS: &str = "\
    i am, i'm, currently, this is an, until, on, for your email, for your message, will be back, \
    i will be back, will reply, i will reply, when i return, on my return, today, tomorrow, \
    next week, with limited access to email, monday, tuesday, wednesday, thursday, friday, \
    january, february, march, april, may, june, july, august, september, october, november, \
    december, ich bin, zurzeit, derzeit, bis, bis zum, für ihre nachricht, montag, dienstag, \
    mittwoch, donnerstag, freitag, estoy, estaré, hasta el, lunes, martes, miércoles, jueves, \
    viernes, je suis, actuellement, jusqu'au, jusqu'à, lundi, mardi, mercredi, jeudi, vendredi, \
    sono, fino al, 我, 目前";

/// Email clients and mail servers put these before a subject that they repeat.
pub(crate) const REPLY_SUBJECTS: &str = "\
    re, aw, sv, vs, r, res, antw, odp, 回复, 答复, 回覆, automatic reply, auto reply, auto-reply, \
    autoreply, automatische antwort, réponse automatique, respuesta automática, 自动答复, 自动回复";

/// Adapters write these before the emoji of a reaction or a sticker.
pub(crate) const EMOJI_LABELS: [&str; 2] = ["[Reaction]", "[Sticker]"];

pub(crate) const FRIENDLY_EMOJIS: &str = "👍👌🙏👏🙌🤝❤♥💕💖💙💚💛💜🧡😊☺🙂😀😃😄😁😍🥰😘🤗🎉💯";

/// The last five are the skin tones of emojis.
pub(crate) const NEUTRAL_SIGNS: &str = ".,!¡'’-–:;)~。、،👋🏻🏼🏽🏾🏿";
