//! Generates the Rust side of a conversation's events and commands from their schema.
//!
//! An event must exist on the wire, in the journal, in the clients' types, in the rules,
//! and in erasure, export and the masking of card numbers. When each of these was a list of its own,
//! a new event took so many edits that people put strings into an `Activity` instead. So the schema is the only list, and the
//! build scripts of `frontdesk-conversation` and its `-proto` crate call this crate for the rest.
//!
//! For example, this case of `Event.body`
//!
//! ```text
//! NoteEdited note_edited = 56 [(readers) = AUDIENCE_INTERNAL, (exported) = false];
//!
//! message NoteEdited {
//!   uint32 note_seq = 2 [(domain_type) = "Seq", (copy_of) = true];
//!   string text = 3 [(personal) = true];
//! }
//! ```
//!
//! becomes `EventBody::NoteEdited { note_seq: Seq, text: Arc<str> }`. Only the staff can read it, an
//! erasure empties its text, and it is removed together with its note. A case without an audience,
//! or a free text that does not say whether it is personal, stops the build.
//!
//! Only `EventBody` and `Command` are generated. The values inside them, such as `StartRequest`, are
//! ordinary Rust types with methods of their own. Their conversions name every field on both sides,
//! so a field that one side lacks does not compile.

mod commands;
mod conversions;
mod erasure;
mod events;
mod masking;
mod schema;
mod variants;

pub use commands::generate_commands;
pub use conversions::generate_conversions;
pub use events::generate_events;
pub use schema::{CodegenError, ConversationSchema};
