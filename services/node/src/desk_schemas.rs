//! The tables that the roles keep in the desk's database.

use frontdesk_desk_store::desk::Schema;

/// In the order of their creation.
pub(crate) fn all_desk_schemas() -> Vec<Schema> {
    [
        frontdesk_wiring::schemas_of_roles().as_slice(),
        #[cfg(feature = "next-format")]
        &[Schema::new("next-format", "CREATE TABLE next_format (id bigint PRIMARY KEY);")],
    ]
    .concat()
}
