//! Emails in each legacy encoding, with every way to declare it or not.

use super::parsed_email::parse_email;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use encoding_rs::Encoding;
use frontdesk_desk_rpc::incoming_email::RawEmail;

/// The encodings of a language, and a name, a subject and a text in it.
const LANGUAGES: [[&str; 4]; 19] = [
    ["windows-1252", "Ann Lee", "Refund of £25", "I paid £ 20, and then £5.00 more."],
    [
        "windows-1250 iso-8859-2",
        "Michał Żak",
        "Opóźniona przesyłka",
        "Dzień dobry, moja przesyłka się spóźnia. Proszę o wyjaśnienie.",
    ],
    [
        "windows-1250 iso-8859-2",
        "Jiří Šťastný",
        "Zpožděná zásilka",
        "Dobrý den, moje zásilka ještě nedorazila. Můžete to prosím ověřit?",
    ],
    [
        "windows-1250",
        "Szőke Ernő",
        "Késő küldemény",
        "Jó napot, a múlt hétfőn rendelt fűnyíró még nem érkezett meg. Előre is köszönöm.",
    ],
    [
        "windows-1251 koi8-r ibm866 iso-8859-5",
        "Иван Петров",
        "Мой заказ",
        "Здравствуйте, мой заказ до сих пор не пришёл. Проверьте, пожалуйста.",
    ],
    [
        "windows-1251 koi8-u",
        "Олена Ільчук",
        "Моє замовлення",
        "Добрий день, моє замовлення досі не прийшло. Перевірте, будь ласка.",
    ],
    ["windows-1252", "Jörg Weiß", "Größe", "Die Tür schließt nicht. Größe 42."],
    [
        "windows-1252",
        "Hélène",
        "Problème",
        "Bonjour, ma commande n’est pas arrivée. Où est-elle ? Elle a coûté 20 €.",
    ],
    [
        "windows-1252",
        "João",
        "Devolução",
        "Olá, não recebi a encomenda. Peço a devolução do dinheiro.",
    ],
    [
        "windows-1252",
        "Åsa Sjöberg",
        "Beställning",
        "Hej, min beställning har inte kommit än. Var är den någonstans?",
    ],
    [
        "windows-1253 iso-8859-7",
        "Νίκος",
        "Η παραγγελία",
        "Καλημέρα, η παραγγελία μου δεν έχει φτάσει ακόμα.",
    ],
    [
        "windows-1254",
        "Ayşe Yılmaz",
        "Siparişim",
        "Merhaba, siparişim hâlâ ulaşmadı. Lütfen yardımcı olur musunuz?",
    ],
    ["windows-1255", "דוד כהן", "ההזמנה שלי", "שלום, ההזמנה שלי עדיין לא הגיעה. אשמח לעזרה."],
    ["windows-1256", "أحمد علي", "طلبي متأخر", "مرحبا، لم يصل طلبي حتى الآن. أرجو المساعدة."],
    ["windows-874", "สมชาย", "คำสั่งซื้อ", "สวัสดีครับ สินค้าที่สั่งยังไม่มาถึง ช่วยตรวจสอบให้หน่อยครับ"],
    ["gbk", "王伟", "订单", "你好，我的订单还没有到，请帮我查一下。"],
    ["big5", "陳美玲", "訂單", "你好，我的訂單還沒有到，請幫我查一下。"],
    [
        "shift_jis euc-jp iso-2022-jp",
        "山田太郎",
        "注文について",
        "こんにちは、注文した商品がまだ届いていません。",
    ],
    ["euc-kr", "김민수", "주문 문의", "안녕하세요, 주문한 상품이 아직 도착하지 않았습니다."],
];

fn encode(label: &str, text: &str) -> Vec<u8> {
    let encoding = Encoding::for_label(label.as_bytes()).expect("the label is unknown");
    let (bytes, _, has_lost_letters) = encoding.encode(text);
    assert!(!has_lost_letters, "{label} cannot hold {text}");
    bytes.into_owned()
}

/// Returns the name, the subject, the text and the file's name as they were read.
fn send_and_read(
    label: &str,
    [name, subject, text]: [&str; 3],
    charset: &str,
    is_base64: bool,
) -> [String; 4] {
    let mut body = encode(label, text);
    if is_base64 {
        body = STANDARD.encode(body).into_bytes();
    }
    // Only the sender's domain tells `ő` from `õ`, and a lone `£` from `Ł`.
    let country = match name {
        "Szőke Ernő" => "HU",
        "Ann Lee" => "uk",
        _ => "example",
    };
    let transfer = if is_base64 { "base64" } else { "8bit" };
    let before = format!(
        "From: {name} <a@x.{country}>\r\nSubject: {subject}\r\n\
         Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\
         Content-Type: text/plain{charset}\r\nContent-Transfer-Encoding: {transfer}\r\n\r\n"
    );
    let after = format!(
        "\r\n--b\r\nContent-Type: application/pdf; name=\"{subject}.pdf\"\r\n\r\n%PDF-1\r\n--b--"
    );

    let source = [encode(label, &before), body, encode(label, &after)].concat();
    let mut email = parse_email(RawEmail::from_bytes(source)).expect("this is no email");
    [email.sender_name, email.subject, email.whole_text, email.files.remove(0).name]
}

#[test]
fn name_subject_text_and_file_name_are_read_in_every_encoding() {
    let mut misread = Vec::new();
    for [labels, name, subject, text] in LANGUAGES {
        let expected = [name, subject, text, &format!("{subject}.pdf")].map(str::to_owned);
        for label in labels.split(' ').chain(["utf-8"]) {
            let declared = format!("; charset={label}");
            for charset in ["", "; charset=us-ascii", "; charset=unknown-8bit", &declared] {
                for is_base64 in [false, true] {
                    let read = send_and_read(label, [name, subject, text], charset, is_base64);
                    if read != expected {
                        misread.push(format!("{label}{charset}: {read:?}"));
                    }
                }
            }
        }
    }
    assert!(misread.is_empty(), "{misread:#?}");
}

#[test]
fn legacy_subject_is_read_beside_a_text_in_utf8() {
    let subject = "Моя посылка не пришла";
    let header = encode("windows-1251", &format!("From: a@x.example\r\nSubject: {subject}\r\n"));
    let rest = "X-Note: geprüft\r\nContent-Type: text/plain; charset=utf-8\r\n\r\nГде она?";

    let email = parse_email(RawEmail::from_bytes([&header[..], rest.as_bytes()].concat())).unwrap();

    assert_eq!([&email.subject, &email.whole_text], [subject, "Где она?"]);
    assert_eq!(email.headers.values_of("x-note").next(), Some("geprüft"));
}

#[test]
fn byte_order_mark_hides_no_header() {
    let raw = "\u{feff}From: ann@customer.example\r\n\r\nHello";
    let email = parse_email(RawEmail::from_bytes(raw.into())).unwrap();
    assert_eq!(email.from.unwrap().as_str(), "ann@customer.example");
}
