//! The words of emails in Arabic.

use super::EmailTexts;

pub(super) static TEXTS: EmailTexts = EmailTexts {
    language: "ar",
    attribution: "في {time}، كتب {sender}:",
    time_patterns: ["%Y/%m/%d", " %H:%M"],
    answers_subject: "محادثتك مع {site}",
    answers_heading: "لديك رد جديد",
    automatic_answer: "هذا رد تلقائي. يمكنك الرد عليه للتواصل مع موظف.",
    open_conversation: "فتح المحادثة",
    reply_hint: "يمكنك أيضًا الرد على هذه الرسالة.",
    survey_heading: "شاركنا رأيك",
    scale_hint: "يمكنك أيضًا الرد برقم فقط، من {min} (الأسوأ) إلى {max} (الأفضل).",
    file: "ملف",
    you: "أنت",
    reference: "الرقم المرجعي",
    transcript_subject: "نص محادثتك مع {site}",
    transcript_shortened: "المحادثة طويلة، لذا تعرض هذه الرسالة نهايتها فقط.",
    time_zone: "المنطقة الزمنية",
    why_sent: "تم تقديم هذا العنوان في محادثة مع {site}.",
    unsubscribe: "إيقاف الرسائل التلقائية",
    invitation_subject: "دعوة للانضمام إلى فريق دعم {site}",
    invitation_text: "اختر كلمة مرور لتبدأ الرد على العملاء. يعمل الرابط مرة واحدة وهو صالح لمدة 7 \
        أيام.",
    reset_subject: "اختر كلمة مرور جديدة لدى {site}",
    reset_text: "يعمل الرابط مرة واحدة وهو صالح لمدة 24 ساعة. إن لم تطلبه، فتجاهل هذه الرسالة ولن \
        تتغير كلمة مرورك.",
    choose_password: "اختيار كلمة مرور",
    security_subject: "{site}: نشاط يتعلق بالأمان",
    security_omitted: "لا تتضمن القائمة أدناه إجراءات أخرى ({count}). راجع سجل التدقيق.",
    security_text: "طلب شخص ما هذه الإجراءات بصفته مسؤولًا. إذا كنت تتوقعها فلا يلزم فعل شيء. وإلا \
        فسجّل خروج هذا الشخص من جميع الأجهزة، واطلب تغيير كلمة المرور، وراجع سجل \
        التدقيق الذي يسرد كل إجراء.",
    health_subject: "{site}: هناك مشكلة تتطلب انتباهك",
    open_health: "عرض ما يجب فعله",
    mail_server_is_back: "كان خادم البريد متوقفًا وقد قبل هذه الرسالة الآن. سيتم إرسال الردود \
        المعلقة.",
    off_call_subject: "لم تعد في المناوبة",
    off_call_text: "لم تعد الإشعارات تصل إلى جهازك، لذا قد يفوتك عميل ينتظر. للعودة إلى \
        المناوبة، افتح Frontdesk على ذلك الجهاز.",
    test_subject: "رسالة تجريبية من {site}",
    test_text: "إعدادات بريدك تعمل. يرى العملاء هذا المرسل.",
};
