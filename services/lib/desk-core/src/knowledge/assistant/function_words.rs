//! The words that shape a question in the widget's languages. Case and accents make no difference.
//! Spaces separate the entries, and a hyphen joins the words of one.

/// These name no topic. Each Chinese character counts alone.
pub(super) const WITHOUT_TOPIC: &str = "\
    a an the i me my we our you your is are was be been am s t m d ll ve do does did have has can could will would \
    should may to of for in on at by from with about or but if so then too any not no get need want mean please \
    much many long take takes usually exactly really still just possible \
    don doesn didn isn anything something extra first already now normally roughly actually ever \
    etwas noch schon eigentlich ungefähr algo quelque chose qualcosa iets \
    der die den dem ein eine einen ich mir mich mein meine sie ihr wir ist sind kann muss habe bei mit nach zu für \
    von im oder aber dann denn nicht bitte viel \
    el la los las un una yo mi se es son está puedo hay de del al en con por para o pero \
    le les une je j l c qu mon ma vous est sont puis peux faut du des au pour avec mais ne pas prend \
    il lo gli mio mia sono posso di da per ci vuole non \
    een ik mijn jullie u zijn kan moet van voor naar met maar dan niet \
    os as um uma eu meu minha são em na com mas não leva \
    هل في من إلى على عن أنا لي يمكن يمكنني \
    我你您们的了吗呢吧啊是要有能可以会请问大概一般需到去在个少 何";

/// These point to something that was said before.
pub(super) const REFERENCES: &str = "\
    it its that this they them those these there what-about how-about i-mean \
    es das dies dort dorthin dahin dafür davon eso esto allí allá ça cela ce là-bas questo quello \
    het dat dit daar isso isto ذلك هذا هناك 那 这 它 呢 それ その そこ これ";

pub(super) const NEGATIONS: &str = "\
    no not t dont never without nicht kein keinen ohne sin pas sans non senza niet geen não sem \
    لا ليس 不要 不用 不想 不需要 别 ない";

/// The word after one of these is something that the customer does not want.
pub(super) const REFUSALS: &str = "\
    not-want-to t-want-to dont-want-to please-do-not please-don-t please-dont 不想 不要 请别 请勿 先别 千万别";

/// These refuse only at the beginning, because "My lamps do not work" reports a problem.
pub(super) const OPENING_REFUSALS: &str = "do-not don-t dont 别";

pub(super) const CONJUNCTIONS: &str = "\
    and also plus und außerdem y además también et aussi e inoltre anche en ook também و أيضا \
    另外 还有 以及 顺便 また それと あと";

pub(super) const QUESTION_OPENERS: &str = "\
    how what when where which who why can-i can-you could-i could-you do-you do-i does-it is-there is-it are-you \
    wie wann wo welche warum was-kostet kann-ich gibt-es cómo cuándo dónde cuánto cuál qué puedo \
    comment quand où combien quel quels quelle pourquoi puis-je est-ce come quando dove quanto quale posso \
    hoe hoeveel wat wanneer waar welke kan-ik onde qual \
    كيف متى أين كم ما هل وكيف ومتى وأين وكم وهل 怎么 如何 什么 哪 多 几 どう いつ どこ";

/// The words that ask for a price or a duration, and the words that show one in an answer.
pub(super) const ASPECTS: [(&str, &str); 2] = [
    (
        "how-much cost costs price fee free expensive kostet kosten teuer kostenlos cuesta precio gratis \
        coûte prix gratuit c'est-combien costa prezzo kost prijs custa preço سعر السعر يكلف التكلفة \
        多少钱 费用 收费 免费 价格 いくら 料金 無料",
        "cost costs free no-charge eur euro euros usd kostet kostenlos cuesta gratis coûte gratuit costa \
        gratuito kost custa مجاني ريال دولار 元 免费 円 無料",
    ),
    (
        "how-long how-soon how-fast days lange dauert tage tarda tiempo días temps délai jours tempo \
        ci-vuole giorni lang duurt dagen demora يستغرق المدة 多久 多长时间 几天 どのくらい どれくらい 何日",
        "minutes hour hours day days week weeks month months year years stunde stunden tage tagen \
        werktage werktagen woche wochen jahre horas días semanas años heures jours semaines ans ore giorni \
        settimane anni uur dagen werkdagen weken jaar ساعة يوم أيام 小时 天 日 周 年 時間 週間",
    ),
];
