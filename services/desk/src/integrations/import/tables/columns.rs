//! Recognises by its name what a column holds, in the languages of the workspace.

use frontdesk_conversation::content::text::fold_words;
use frontdesk_proto::v1::TableKind;

/// The use of a column in an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(super) enum Target {
    Name,
    FirstName,
    MiddleName,
    LastName,
    Email,
    UnverifiedEmail,
    Phone,
    Company,
    Domains,
    Priority,
    ExternalId,
    Note,
    FrontdeskId,
    Text,
    Attribute,
    Skip,
}

use Target::*;

/// An export sets an attribute's name apart from that of a field with this.
pub(super) const ATTRIBUTE_PREFIX: &str = "attribute:";

pub(super) fn list_targets(kind: TableKind) -> &'static [Target] {
    match kind {
        TableKind::Customers => &[
            Name,
            FirstName,
            MiddleName,
            LastName,
            Email,
            UnverifiedEmail,
            Phone,
            Company,
            ExternalId,
            Note,
            FrontdeskId,
            Attribute,
            Skip,
        ],
        TableKind::Companies => &[Name, Domains, Priority, ExternalId, Note, Attribute, Skip],
        TableKind::CannedReplies => &[Name, Text, Skip],
        TableKind::Unspecified => &[],
    }
}

const COMPANY_TITLES: &str = "company companyname organization organisation organizationname \
    organisationname accountname firma firmenname unternehmen entreprise societe empresa 公司 公司名称";

/// As `simplify_title` leaves them. A bare "ID" is missing on purpose: it is the old desk's, and as
/// an external id it would let the shop's user with that id in.
fn usual_titles(kind: TableKind, target: Target) -> &'static [&'static str] {
    const NAMES: &str = "name nom nombre 名称";
    match (kind, target) {
        (TableKind::Companies, Name) => &[NAMES, COMPANY_TITLES],
        (TableKind::CannedReplies, Name) => &[
            NAMES,
            "title shortcut shortcode macro titel kurzel titre raccourci titulo atajo 标题 快捷键",
        ],
        (_, Name) => &[
            NAMES,
            "fullname displayname customername contactname kundenname nomcomplet nombrecompleto 姓名",
        ],
        (_, FirstName) => &["firstname givenname forename first fname vorname prenom 名 名字"],
        (_, MiddleName) => &["middlename additionalname zweitervorname segundonombre"],
        (_, LastName) => &["lastname familyname surname last lname nachname familienname \
            nomdefamille apellido apellidos primerapellido segundoapellido 姓 姓氏"],
        (_, Email) => &["email emails mail mails emailaddress emailaddresses mailaddress \
            primaryemail workemail customeremail contactemail emailadresse mailadresse adresseemail \
            adressemail courriel correo correoelectronico 邮箱 电子邮箱 电子邮件"],
        (_, UnverifiedEmail) => &["unverifiedemail"],
        (_, Phone) => {
            &["phone phonenumber phoneno telephone telephonenumber tel mobile mobilephone \
            mobilenumber cellphone telefon telefonnummer handy telefono movil 电话 手机 手机号"]
        }
        (_, Company) => &[COMPANY_TITLES],
        (_, Domains) => {
            &["domain domains domainname domainnames domaine domaines dominio dominios 域名"]
        }
        (_, Priority) => &["priority prioritat priorite prioridad 优先级"],
        (_, ExternalId) => &["externalid externeid idexterne idexterno 外部id"],
        (_, Note) => &["note notes notiz notizen nota notas 备注"],
        (_, FrontdeskId) => &["frontdeskid"],
        (_, Text) => &["text reply content body message answer response antwort inhalt nachricht \
            texte reponse contenu texto respuesta contenido mensaje 内容 回复 文本"],
        (_, Attribute | Skip) => &[],
    }
}

fn simplify_title(title: &str) -> String {
    // A remark such as "(required)" does not change what the column holds.
    let title =
        title.strip_suffix("(required)").or(title.strip_suffix("(optional)")).unwrap_or(title);
    fold_words(title).replace(|c: char| !c.is_alphanumeric(), "")
}

pub(super) fn recognise_title(kind: TableKind, title: &str) -> Option<Target> {
    const MAX_TITLE_BYTES: usize = 100;
    if title.len() > MAX_TITLE_BYTES || title.starts_with(ATTRIBUTE_PREFIX) {
        return None;
    }

    let simple = simplify_title(title);
    for target in list_targets(kind) {
        // "Email 2" is a further address.
        let wanted = if target.may_repeat() {
            simple.trim_end_matches(|c: char| c.is_ascii_digit())
        } else {
            &simple
        };
        let mut usual = usual_titles(kind, *target).iter().flat_map(|list| list.split_whitespace());
        if usual.any(|usual| usual == wanted) {
            return Some(*target);
        }
    }
    None
}

/// The first columns of an export. All others are attributes, even one that is called "Mobile".
const EXPORTED_TITLES: [&[&str]; 2] = [
    &[
        "name",
        "email",
        "unverified_email",
        "phone",
        "company",
        "external_id",
        "note",
        "frontdesk_id",
    ],
    &["name", "domains", "priority", "external_id", "note"],
];

pub(super) fn guess_targets(kind: TableKind, titles: &[String]) -> Vec<Target> {
    let is_start =
        |exported: &&[&str]| titles.get(..exported.len()).is_some_and(|start| start == *exported);
    let field_count = EXPORTED_TITLES.into_iter().find(is_start).map_or(usize::MAX, <[&str]>::len);

    let mut targets = Vec::new();
    for title in titles {
        let is_free = |target: &Target| {
            targets.len() < field_count && (target.may_repeat() || !targets.contains(target))
        };
        let known = recognise_title(kind, title).filter(is_free);
        let is_useless = title.is_empty() || kind == TableKind::CannedReplies;
        targets.push(known.unwrap_or(if is_useless { Skip } else { Attribute }));
    }
    targets
}

impl Target {
    /// Whether the values of several columns can be joined.
    pub(super) fn may_repeat(self) -> bool {
        matches!(
            self,
            LastName | Email | UnverifiedEmail | Domains | Note | Text | Attribute | Skip
        )
    }

    /// A spreadsheet may take such a value for a number.
    pub(super) fn is_number_like(self) -> bool {
        matches!(self, Phone | ExternalId | Company)
    }

    pub(super) fn name(self) -> &'static str {
        self.into()
    }
}
