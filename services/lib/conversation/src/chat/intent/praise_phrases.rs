//! The phrases by which `praise.rs` reads a clause, with commas between them. Case and accents make
//! no difference. The longest phrase wins, so "no problem" is praise although "no" is a doubt.

/// These describe the help itself, so they cannot be a choice or a consent.
pub(super) const PRAISE_OF_HELP: &str = "\
    helpful, helped, friendly, very kind, so kind, polite, courteous, competent, \
    knowledgeable, attentive, very patient, so patient, lifesaver, life saver, a star, \
    great service, great support, great help, big help, great job, good job, excellent service, \
    excellent support, good service, good support, best support, best service, saved my day, \
    made my day, couldn't be happier, can't thank you enough, cannot thank you enough, \
    hilfreich, hilfsbereit, geholfen, weitergeholfen, freundlich, freundliche, freundlicher, \
    nett, nette, netter, kompetent, kompetente, kompetenter, geduldig, toller service, \
    super service, guter service, top service, toller support, \
    amable, amables, atento, atenta, ayudó, ayudado, excelente atención, \
    buena atención, excelente servicio, buen servicio, gran ayuda, \
    aimable, serviable, gentil, gentille, sympa, sympathique, bien aidé, beaucoup aidé, \
    aidée, à l'écoute, excellent accueil, \
    gentilissimo, gentilissima, cortese, aiutato, aiutata, ottimo servizio, \
    atencioso, atenciosa, prestativo, prestativa, ajudou, simpático, simpática, \
    ótimo atendimento, excelente atendimento, behulpzaam, vriendelijk, vriendelijke, geholpen, \
    耐心, 热情, 贴心, 周到, 态度很好, 态度好, 服务很好, 服务好, 有帮助, 帮了大忙, \
    親切, 丁寧, 助かりました, متعاون, لطيف, خدمة ممتازة, ساعدني";

/// These are praise only beside a good rating. "Tuesday is perfect" may also agree on a date.
pub(super) const PRAISE: &str = "\
    professional, profesional, professionale, professionnel, professionnelle, 专业, aidé, \
    merci de votre, merci de ton, merci de m'avoir, merci d'avoir, \
    thanks, thank, thankyou, thx, cheers, grateful, appreciate, appreciated, great, good, best, \
    nice, kind, patient, perfect, perfectly, excellent, awesome, amazing, fantastic, brilliant, \
    wonderful, lovely, superb, outstanding, exceptional, top, super, love, loved, happy, pleased, \
    pleasure, pleasant, satisfied, impressed, quick, quickly, fast, prompt, promptly, speedy, \
    efficient, easy, smooth, clear, clearly, solved, resolved, sorted, fixed, answered, explained, \
    worked, works, recommend, recommended, stars, well done, keep it up, keep up, kudos, \
    above and beyond, rock, rocks, legend, no problem, no problems, no issues, no complaints, \
    in no time, nothing to add, nothing to complain, not bad, couldn't be better, \
    couldn't have been better, order again, buy again, shop again, come back, be back, \
    danke, dank, dankeschön, gut, gute, guter, toll, tolle, toller, klasse, spitze, perfekt, \
    hervorragend, ausgezeichnet, wunderbar, bestens, schnell, schnelle, schneller, unkompliziert, \
    zufrieden, gelöst, geklärt, geklappt, erklärt, weiter so, gerne wieder, gern wieder, sterne, \
    gracias, excelente, genial, perfecto, perfecta, bien, bueno, buena, buen, estupendo, rápido, \
    rápida, rápidamente, resuelto, resolvió, solucionado, solucionó, encantado, encantada, útil, \
    merci, remercie, parfait, parfaite, excellente, très bon, très bonne, rapide, rapidement, \
    efficace, résolu, réglé, satisfait, satisfaite, ravi, ravie, bravo, utile, impeccable, \
    rien à dire, rien à redire, grazie, ottimo, ottima, perfetto, eccellente, gentile, veloce, \
    risolto, bravissimo, bravissima, obrigado, obrigada, ótimo, ótima, perfeito, bom, resolveu, \
    resolvido, adorei, bedankt, dankjewel, goed, goede, snel, snelle, geweldig, uitstekend, \
    opgelost, tevreden, tack, takk, kiitos, dziękuję, teşekkürler, спасибо, отлично, быстро, \
    谢谢, 謝謝, 感谢, 多谢, 很好, 非常好, 真好, 挺好, 太好, 好评, 满意, 不错, 棒, 赞, 给力, 很快, \
    及时, 迅速, 高效, 解决了, 已解决, 没问题, 没有问题, 辛苦, 清楚, 详细, ありがとう, 迅速, 満足, \
    最高, 解決しました, 素晴らしい, 感謝, 감사합니다, شكرا, ممتاز, ممتازة, رائع, رائعة, سريع, سريعة";

/// One of these makes the whole text a wish: a request, a contrast, a denial or a damage. The "t"
/// is the end of "hasn't" and its kin.
pub(super) const DOUBTS: &str = "\
    please, pls, plz, kindly, but, however, though, although, except, only, unfortunately, sadly, \
    still, yet, also, btw, by the way, one more, another, instead, if, unless, until, otherwise, \
    not, no, never, nothing, nobody, t, cannot, cant, dont, doesnt, didnt, hasnt, havent, isnt, \
    wont, wasnt, can you, could you, would you, will you, do you, can i, could i, do i, how do, \
    where, when will, when is, when does, why, is it, is there, need, needs, want, wish, hope, \
    would like, d like, would be, d be, would love, d love, should, must, expect, waiting, await, \
    forward to, let me know, tell me, give me, call me, call back, contact me, email me, mail me, \
    remember, forgot, make sure, go ahead, yes, cancel, send, resend, ship, deliver, change, \
    update my, add, remove, delete, unsubscribe, close my, stop, replace, exchange, return, \
    refund me, refund it, refund my, refund the, refund order, money back, address, invoice, \
    wrong, broken, broke, damaged, missing, lost, losing, late, charged, twice, error, fails, \
    failed, rude, bad, poor, terrible, useless, ignoring, ignored, complaint, less, hardly, \
    bitte, aber, jedoch, allerdings, leider, trotzdem, noch, nur, außerdem, übrigens, nicht, \
    nichts, kein, keine, keinen, nie, wenig, können sie, könnten sie, kannst du, könnt ihr, \
    möchte, brauche, benötige, hätte, wäre, warte, wann, wo, warum, falls, stornieren, storniert, \
    kündigen, schicken, schickt, senden, ändern, löschen, erstatten, zurück, rückruf, rechnung, \
    adresse, falsch, falsche, kaputt, defekt, beschädigt, fehlt, fehlen, \
    so kind as, wären, sería, quedo, seriez, serait, \
    por favor, pero, aunque, sin embargo, todavía, aún, sigue, sigo, nunca, nada, poco, quiero, \
    quisiera, necesito, gustaría, pueden, podrían, puedes, cuándo, dónde, cancelar, cancelen, \
    cancele, enviar, envíen, cambiar, devolver, factura, dirección, roto, rota, falta, \
    plaît, svp, stp, merci de, merci d, mais, cependant, pourtant, toujours, encore, pas, ne, \
    jamais, rien, peu, voudrais, veux, souhaite, aimerais, besoin, pouvez, pourriez, veuillez, \
    attends, quand, annuler, annulez, envoyer, envoyez, modifier, rembourser, remboursez, \
    facture, cassé, cassée, manque, per favore, ma, non, ancora, vorrei, potete, annullare, \
    annullate, fattura, rotto, manca, mas, porém, não, ainda, quero, preciso, gostaria, podem, \
    fatura, quebrado, graag, alstublieft, aub, maar, niet, geen, nog, helaas, wil, kunt, kunnen, \
    annuleren, sturen, factuur, kapot, но, не, пожалуйста, \
    请, 麻烦, 但, 可是, 就是, 只是, 不, 没, 未, 别, 还, 另外, 吗, 呢, 怎么, 什么时候, 要, 想, 希望, \
    能否, 帮我把, 帮忙把, 给我, 记得, 取消, 退货, 退款, 换货, 改, 补发, 发票, 地址, 坏, 破, 错, 少了, 差, \
    ください, 下さい, お願いします, ません, ない, ですが, ましたが, けど, まだ, たい, ほしい, \
    欲しい, ますか, ですか, キャンセル, 返品, 変更, لكن, ولكن, لم, لا, ليس, أريد, أرجو, فضلك, إلغاء";

/// These may make up a clause beside praise, and say nothing themselves. The closings are here so
/// that their first word does not count as praise.
pub(super) const FILLERS: &str = "\
    wow, really, overall, honestly, as always, as usual, again, 5 5, 10 10, wirklich, wie immer, \
    como siempre, comme toujours, vraiment, bonne continuation, kind regards, best regards, \
    best wishes, freundliche grüße, vriendelijke groet, vriendelijke groeten";
