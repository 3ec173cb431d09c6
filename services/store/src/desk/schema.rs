//! Creates the tables of features. The table `desk_schemas` lists the schemas that a database has.

use super::Dialect;
use sha2::{Digest as _, Sha256};

/// The tables that both roles use. All other schemas come after them.
const SHARED_SCHEMAS: &[Schema] = &[
    crate::schema!("encryption"),
    crate::schema!("sites"),
    crate::schema!("customers"),
    crate::schema!("inbox"),
    crate::schema!("reports"),
    crate::schema!("sent_mails"),
];

pub(crate) const SELECT_APPLIED_SCHEMAS: &str = "SELECT name, checksum FROM desk_schemas";

/// The tables of one feature, in the SQL that `dialect.rs` describes. `schema!` makes it.
#[derive(Debug, Clone, Copy)]
pub struct Schema {
    pub name: &'static str,
    pub sql: &'static str,
}

/// The `Schema` in `schema.sql` of a folder beside the calling file.
#[macro_export]
macro_rules! schema {
    ($folder:literal) => {
        $crate::desk::Schema {
            name: concat!(env!("CARGO_PKG_NAME"), "/", $folder),
            sql: include_str!(concat!($folder, "/schema.sql")),
        }
    };
}

#[derive(Debug, thiserror::Error)]
#[error(
    "cannot set up the desk's tables: {0}. If another version of Frontdesk created this database, \
     start with an empty one"
)]
pub struct SchemaError(pub(crate) String);

/// The SQL that applies and lists the missing schemas, in order. `applied` has the rows of
/// `SELECT_APPLIED_SCHEMAS`. A schema that has changed since it was applied is an error.
pub(crate) fn script_for_missing_schemas(
    dialect: Dialect,
    schemas: &[Schema],
    applied: &[(String, String)],
) -> Result<String, SchemaError> {
    let mut script = String::new();
    for Schema { name, sql } in SHARED_SCHEMAS.iter().chain(schemas) {
        let sql = dialect.translate_schema(sql);
        let checksum: String = Sha256::digest(&sql).iter().map(|b| format!("{b:02x}")).collect();
        match applied.iter().find(|(applied_name, _)| applied_name == name) {
            Some((_, stored)) if *stored == checksum => {}
            Some(_) => return Err(SchemaError(format!("those of {name} have another layout"))),
            None => {
                script +=
                    &format!("{sql} INSERT INTO desk_schemas VALUES ('{name}', '{checksum}');");
            }
        }
    }
    Ok(script)
}
