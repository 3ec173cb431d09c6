//! The assistant's own few sentences.

use crate::automation::rules::BuiltInText;

pub(crate) const NAME: BuiltInText = [
    ("en", "Assistant"),
    ("de", "Assistent"),
    ("es", "Asistente"),
    ("fr", "Assistant"),
    ("zh", "智能助手"),
    ("ar", "المساعد"),
    ("it", "Assistente"),
    ("ja", "アシスタント"),
    ("nl", "Assistent"),
    ("pt", "Assistente"),
];

pub(crate) const WHAT_QUESTION: BuiltInText = [
    ("en", "Hello! What is your question?"),
    ("de", "Hallo! Wie lautet Ihre Frage?"),
    ("es", "¡Hola! ¿Cuál es tu pregunta?"),
    ("fr", "Bonjour ! Quelle est votre question ?"),
    ("zh", "您好！请问您有什么问题？"),
    ("ar", "مرحبًا! ما سؤالك؟"),
    ("it", "Ciao! Qual è la tua domanda?"),
    ("ja", "こんにちは。ご質問をどうぞ。"),
    ("nl", "Hallo! Wat is je vraag?"),
    ("pt", "Olá! Qual é a sua pergunta?"),
];

pub(crate) const FOUND_IN_ARTICLES: BuiltInText = [
    ("en", "I found this in our help articles:"),
    ("de", "Das habe ich in unseren Hilfeartikeln gefunden:"),
    ("es", "He encontrado esto en nuestros artículos de ayuda:"),
    ("fr", "Voici ce que j’ai trouvé dans nos articles d’aide :"),
    ("zh", "我在帮助文章中找到了以下内容："),
    ("ar", "وجدت هذا في مقالات المساعدة لدينا:"),
    ("it", "Ho trovato questo nei nostri articoli di aiuto:"),
    ("ja", "ヘルプ記事に次の内容がありました："),
    ("nl", "Dit heb ik in onze helpartikelen gevonden:"),
    ("pt", "Encontrei isto nos nossos artigos de ajuda:"),
];

pub(crate) const MAY_HELP: BuiltInText = [
    ("en", "This may answer your question:"),
    ("de", "Das könnte Ihre Frage beantworten:"),
    ("es", "Esto podría responder a tu pregunta:"),
    ("fr", "Ceci pourrait répondre à votre question :"),
    ("zh", "以下内容也许能解答您的问题："),
    ("ar", "قد يجيب هذا عن سؤالك:"),
    ("it", "Questo potrebbe rispondere alla tua domanda:"),
    ("ja", "こちらが参考になるかもしれません："),
    ("nl", "Dit beantwoordt misschien je vraag:"),
    ("pt", "Isto pode responder à sua pergunta:"),
];

pub(crate) const DID_IT_HELP: BuiltInText = [
    ("en", "Did that help?"),
    ("de", "Hat das geholfen?"),
    ("es", "¿Te ha servido?"),
    ("fr", "Cela vous a-t-il aidé ?"),
    ("zh", "这个回答对您有帮助吗？"),
    ("ar", "هل ساعدك ذلك؟"),
    ("it", "Ti è stato utile?"),
    ("ja", "お役に立ちましたか？"),
    ("nl", "Heeft dit geholpen?"),
    ("pt", "Isso ajudou?"),
];

pub(crate) const IT_HELPED: BuiltInText = [
    ("en", "Yes, thanks"),
    ("de", "Ja, danke"),
    ("es", "Sí, gracias"),
    ("fr", "Oui, merci"),
    ("zh", "有帮助，谢谢"),
    ("ar", "نعم، شكرًا"),
    ("it", "Sì, grazie"),
    ("ja", "はい、ありがとう"),
    ("nl", "Ja, bedankt"),
    ("pt", "Sim, obrigado"),
];

pub(crate) const GLAD_TO_HELP: BuiltInText = [
    ("en", "Glad I could help."),
    ("de", "Gern geschehen."),
    ("es", "Me alegra haber ayudado."),
    ("fr", "Avec plaisir."),
    ("zh", "很高兴能帮到您。"),
    ("ar", "سعدت بمساعدتك."),
    ("it", "Felice di averti aiutato."),
    ("ja", "お役に立てて幸いです。"),
    ("nl", "Graag gedaan."),
    ("pt", "Fico feliz em ajudar."),
];

pub(crate) const HANDING_OVER: BuiltInText = [
    ("en", "I am passing your question on to our team."),
    ("de", "Ich gebe Ihre Frage an unser Team weiter."),
    ("es", "Paso tu pregunta a nuestro equipo."),
    ("fr", "Je transmets votre question à notre équipe."),
    ("zh", "我已将您的问题转给客服团队。"),
    ("ar", "سأحوّل سؤالك إلى فريقنا."),
    ("it", "Passo la tua domanda al nostro team."),
    ("ja", "ご質問を担当者に引き継ぎます。"),
    ("nl", "Ik geef je vraag door aan ons team."),
    ("pt", "Vou encaminhar a sua pergunta à nossa equipe."),
];

pub(crate) const SORRY: BuiltInText = [
    ("en", "I am sorry about this. I am passing it on to our team."),
    ("de", "Das tut mir leid. Ich gebe Ihr Anliegen an unser Team weiter."),
    ("es", "Lo siento mucho. Paso tu caso a nuestro equipo."),
    ("fr", "J’en suis désolé. Je transmets votre message à notre équipe."),
    ("zh", "非常抱歉。我已将您的情况转给客服团队。"),
    ("ar", "نأسف لذلك. سأحوّل الأمر إلى فريقنا."),
    ("it", "Mi dispiace. Passo il tuo caso al nostro team."),
    ("ja", "申し訳ございません。担当者に引き継ぎます。"),
    ("nl", "Dat spijt me. Ik geef het door aan ons team."),
    ("pt", "Sinto muito. Vou encaminhar o seu caso à nossa equipe."),
];
