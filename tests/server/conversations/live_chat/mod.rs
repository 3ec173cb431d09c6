//! Tests a live chat over each transport, and what the widget sends and learns.

mod dialogue_replay;
mod http_fallback;
mod open_conversation_limit;
mod page_input;
mod reading_and_resuming;
mod whole_conversation;
mod widget_home;
