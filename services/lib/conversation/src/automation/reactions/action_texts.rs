//! The assistant's own sentences around an action, and those of a link's page.

use crate::automation::rules::{BuiltInText, find_built_in_text};

pub struct ActionLinkTexts {
    pub language: &'static str,
    pub confirm: &'static str,
    pub invalid_value: &'static str,
    pub confirmed: &'static str,
    pub ended: &'static str,
    pub result_follows: &'static str,
}

impl ActionLinkTexts {
    pub fn for_language(language: &str) -> Self {
        let text = |texts: &BuiltInText| find_built_in_text(texts, language).1;
        Self {
            language: find_built_in_text(&CONFIRM, language).0,
            confirm: text(&CONFIRM),
            invalid_value: text(&INVALID_VALUE),
            confirmed: text(&CONFIRMED),
            ended: text(&NO_LONGER_VALID),
            result_follows: text(&RESULT_FOLLOWS),
        }
    }
}

pub(crate) const CONFIRM: BuiltInText = [
    ("en", "Confirm"),
    ("de", "Bestätigen"),
    ("es", "Confirmar"),
    ("fr", "Confirmer"),
    ("zh", "确认"),
    ("ar", "تأكيد"),
    ("it", "Conferma"),
    ("ja", "確定する"),
    ("nl", "Bevestigen"),
    ("pt", "Confirmar"),
];

pub(crate) const DECLINE: BuiltInText = [
    ("en", "No, thanks"),
    ("de", "Nein, danke"),
    ("es", "No, gracias"),
    ("fr", "Non, merci"),
    ("zh", "不用了"),
    ("ar", "لا، شكرًا"),
    ("it", "No, grazie"),
    ("ja", "やめる"),
    ("nl", "Nee, bedankt"),
    ("pt", "Não, obrigado"),
];

pub(crate) const PLEASE_ENTER: BuiltInText = [
    ("en", "Please enter: {}"),
    ("de", "Bitte geben Sie an: {}"),
    ("es", "Indica: {}"),
    ("fr", "Veuillez indiquer : {}"),
    ("zh", "请提供：{}"),
    ("ar", "يرجى إدخال: {}"),
    ("it", "Indica: {}"),
    ("ja", "入力してください：{}"),
    ("nl", "Vul in: {}"),
    ("pt", "Informe: {}"),
];

pub(crate) const PLEASE_CHOOSE: BuiltInText = [
    ("en", "Please choose: {}"),
    ("de", "Bitte wählen Sie: {}"),
    ("es", "Elige: {}"),
    ("fr", "Veuillez choisir : {}"),
    ("zh", "请选择：{}"),
    ("ar", "يرجى اختيار: {}"),
    ("it", "Scegli: {}"),
    ("ja", "選択してください：{}"),
    ("nl", "Kies: {}"),
    ("pt", "Escolha: {}"),
];

pub(crate) const INVALID_VALUE: BuiltInText = [
    ("en", "That does not look right. Please check it."),
    ("de", "Das scheint nicht zu stimmen. Bitte prüfen Sie es."),
    ("es", "No parece correcto. Revísalo, por favor."),
    ("fr", "Cela ne semble pas correct. Veuillez vérifier."),
    ("zh", "内容似乎有误，请检查。"),
    ("ar", "يبدو أن هذا غير صحيح. يرجى التحقق منه."),
    ("it", "Non sembra corretto. Controlla, per favore."),
    ("ja", "入力内容をご確認ください。"),
    ("nl", "Dat lijkt niet te kloppen. Controleer het even."),
    ("pt", "Isso não parece correto. Verifique, por favor."),
];

pub(crate) const USE_BUTTON: BuiltInText = [
    ("en", "Please confirm with the button."),
    ("de", "Bitte bestätigen Sie mit der Schaltfläche."),
    ("es", "Confirma con el botón."),
    ("fr", "Veuillez confirmer avec le bouton."),
    ("zh", "请通过按钮确认。"),
    ("ar", "يرجى التأكيد بالزر."),
    ("it", "Conferma con il pulsante."),
    ("ja", "ボタンから確定してください。"),
    ("nl", "Bevestig met de knop."),
    ("pt", "Confirme com o botão."),
];

pub(crate) const USE_BUTTON_OR_LINK: BuiltInText = [
    ("en", "Please confirm with the button or the link."),
    ("de", "Bitte bestätigen Sie mit der Schaltfläche oder dem Link."),
    ("es", "Confirma con el botón o el enlace."),
    ("fr", "Veuillez confirmer avec le bouton ou le lien."),
    ("zh", "请通过按钮或链接确认。"),
    ("ar", "يرجى التأكيد بالزر أو الرابط."),
    ("it", "Conferma con il pulsante o il link."),
    ("ja", "ボタンまたはリンクから確定してください。"),
    ("nl", "Bevestig met de knop of de link."),
    ("pt", "Confirme com o botão ou o link."),
];

pub(crate) const OPEN_LINK: BuiltInText = [
    ("en", "Open the link within 24 hours to confirm."),
    ("de", "Öffnen Sie zum Bestätigen den Link innerhalb von 24 Stunden."),
    ("es", "Abre el enlace antes de 24 horas para confirmar."),
    ("fr", "Ouvrez le lien sous 24 heures pour confirmer."),
    ("zh", "请在 24 小时内打开链接进行确认。"),
    ("ar", "افتح الرابط خلال 24 ساعة للتأكيد."),
    ("it", "Apri il link entro 24 ore per confermare."),
    ("ja", "24時間以内にリンクを開いて確定してください。"),
    ("nl", "Open de link binnen 24 uur om te bevestigen."),
    ("pt", "Abra o link em até 24 horas para confirmar."),
];

pub(crate) const NOTHING_CHANGED: BuiltInText = [
    ("en", "I have not changed anything."),
    ("de", "Ich habe nichts geändert."),
    ("es", "No he cambiado nada."),
    ("fr", "Je n’ai rien modifié."),
    ("zh", "我没有做任何更改。"),
    ("ar", "لم أغيّر أي شيء."),
    ("it", "Non ho modificato nulla."),
    ("ja", "何も変更していません。"),
    ("nl", "Ik heb niets gewijzigd."),
    ("pt", "Não alterei nada."),
];

pub(crate) const NO_LONGER_VALID: BuiltInText = [
    ("en", "This confirmation has been used or has expired."),
    ("de", "Diese Bestätigung wurde schon verwendet oder ist abgelaufen."),
    ("es", "Esta confirmación ya se usó o ha caducado."),
    ("fr", "Cette confirmation a déjà servi ou a expiré."),
    ("zh", "此确认已使用或已过期。"),
    ("ar", "استُخدم هذا التأكيد أو انتهت صلاحيته."),
    ("it", "Questa conferma è già stata usata o è scaduta."),
    ("ja", "この確認は使用済みか、期限切れです。"),
    ("nl", "Deze bevestiging is al gebruikt of verlopen."),
    ("pt", "Esta confirmação já foi usada ou expirou."),
];

pub(crate) const NEEDS_APPROVAL: BuiltInText = [
    ("en", "Our team must approve this first."),
    ("de", "Unser Team muss das erst freigeben."),
    ("es", "Nuestro equipo debe aprobarlo."),
    ("fr", "Notre équipe doit d’abord l’approuver."),
    ("zh", "这需要客服团队批准。"),
    ("ar", "يجب أن يوافق فريقنا أولًا."),
    ("it", "Il nostro team deve prima approvarlo."),
    ("ja", "担当者の承認が必要です。"),
    ("nl", "Ons team moet dit eerst goedkeuren."),
    ("pt", "Nossa equipe precisa aprovar."),
];

pub(crate) const KEEP_CHAT_OPEN: BuiltInText = [
    ("en", "Please keep this conversation open."),
    ("de", "Bitte beenden Sie das Gespräch nicht."),
    ("es", "No cierres esta conversación."),
    ("fr", "Gardez cette conversation ouverte."),
    ("zh", "请不要结束对话。"),
    ("ar", "يرجى إبقاء المحادثة مفتوحة."),
    ("it", "Non chiudere la conversazione."),
    ("ja", "会話を終了せずにお待ちください。"),
    ("nl", "Houd dit gesprek open."),
    ("pt", "Mantenha esta conversa aberta."),
];

pub(crate) const NOT_APPROVED: BuiltInText = [
    ("en", "Our team has not approved this, so nothing was changed."),
    ("de", "Unser Team hat das nicht freigegeben. Es wurde nichts geändert."),
    ("es", "Nuestro equipo no lo ha aprobado. No se ha cambiado nada."),
    ("fr", "Notre équipe ne l’a pas approuvé. Rien n’a été modifié."),
    ("zh", "客服团队未批准，未做任何更改。"),
    ("ar", "لم يوافق فريقنا، ولم يتغير شيء."),
    ("it", "Il nostro team non l’ha approvato. Nulla è stato modificato."),
    ("ja", "承認されなかったため、変更は行われていません。"),
    ("nl", "Ons team heeft dit niet goedgekeurd. Er is niets gewijzigd."),
    ("pt", "Nossa equipe não aprovou. Nada foi alterado."),
];

pub(crate) const DONE: BuiltInText = [
    ("en", "That is done."),
    ("de", "Das ist erledigt."),
    ("es", "Ya está hecho."),
    ("fr", "C’est fait."),
    ("zh", "已完成。"),
    ("ar", "تم ذلك."),
    ("it", "Fatto."),
    ("ja", "完了しました。"),
    ("nl", "Dat is geregeld."),
    ("pt", "Está feito."),
];

pub(crate) const NOT_POSSIBLE: BuiltInText = [
    ("en", "That was not possible."),
    ("de", "Das war nicht möglich."),
    ("es", "No ha sido posible."),
    ("fr", "Cela n’a pas été possible."),
    ("zh", "无法完成此操作。"),
    ("ar", "لم يكن ذلك ممكنًا."),
    ("it", "Non è stato possibile."),
    ("ja", "実行できませんでした。"),
    ("nl", "Dat was niet mogelijk."),
    ("pt", "Não foi possível."),
];

pub(crate) const OUTCOME_UNKNOWN: BuiltInText = [
    ("en", "I cannot tell whether that worked. Our team will check it."),
    ("de", "Ich weiß nicht, ob das geklappt hat. Unser Team prüft es."),
    ("es", "No sé si ha funcionado. Nuestro equipo lo comprobará."),
    ("fr", "Je ne sais pas si cela a fonctionné. Notre équipe va vérifier."),
    ("zh", "我无法确定是否成功，客服团队将进行核实。"),
    ("ar", "لا أعرف إن نجح ذلك. سيتحقق فريقنا منه."),
    ("it", "Non so se ha funzionato. Il nostro team lo verificherà."),
    ("ja", "結果を確認できませんでした。担当者が確認します。"),
    ("nl", "Ik weet niet of het is gelukt. Ons team controleert het."),
    ("pt", "Não sei se funcionou. Nossa equipe vai verificar."),
];

const CONFIRMED: BuiltInText = [
    ("en", "Thank you for confirming."),
    ("de", "Danke für Ihre Bestätigung."),
    ("es", "Gracias por confirmar."),
    ("fr", "Merci de votre confirmation."),
    ("zh", "感谢您的确认。"),
    ("ar", "شكرًا على التأكيد."),
    ("it", "Grazie per la conferma."),
    ("ja", "ご確認ありがとうございます。"),
    ("nl", "Bedankt voor de bevestiging."),
    ("pt", "Obrigado por confirmar."),
];

const RESULT_FOLLOWS: BuiltInText = [
    ("en", "After a confirmation, we send you the result in a message."),
    ("de", "Nach einer Bestätigung senden wir Ihnen das Ergebnis als Nachricht."),
    ("es", "Tras una confirmación, te enviamos el resultado en un mensaje."),
    ("fr", "Après une confirmation, nous vous envoyons le résultat par message."),
    ("zh", "确认后，我们会通过消息告知您结果。"),
    ("ar", "بعد التأكيد نرسل إليك النتيجة في رسالة."),
    ("it", "Dopo una conferma ti inviamo l’esito in un messaggio."),
    ("ja", "確定後、結果をメッセージでお知らせします。"),
    ("nl", "Na een bevestiging sturen we het resultaat in een bericht."),
    ("pt", "Após a confirmação, enviamos o resultado por mensagem."),
];
