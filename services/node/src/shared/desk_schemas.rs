//! The tables that the roles keep in the desk's database.

use frontdesk_desk_store::desk::Schema;

/// In the order of their creation.
pub(crate) fn all_desk_schemas() -> Vec<Schema> {
    let schemas = frontdesk_wiring::schemas_of_roles();
    #[cfg(feature = "next-format")]
    let schemas = add_made_up_changes(schemas);
    schemas
}

/// A new table, and a migration that version 0.1 would not survive.
#[cfg(feature = "next-format")]
fn add_made_up_changes(mut schemas: Vec<Schema>) -> Vec<Schema> {
    use frontdesk_core::format::DataFormat;
    use frontdesk_store::migrations::Migration;

    const NEEDS_SECOND_FORMAT: &[Migration] =
        &[Migration { sql: "DELETE FROM sites WHERE 1 = 0;", oldest_format: DataFormat::SECOND }];
    if let Some(released) = schemas.iter_mut().find(|schema| schema.count_migrations() == 1) {
        *released = released.with_migrations(NEEDS_SECOND_FORMAT);
    }
    schemas.push(Schema::new("next-format", "CREATE TABLE next_format (id bigint PRIMARY KEY);"));
    schemas
}
