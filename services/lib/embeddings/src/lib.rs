//! Turns texts into vectors with a BERT or XLM-RoBERTa model, as sentence-transformers does. Every
//! profile optimises this crate. Its interface must not be generic, because the compiler optimises
//! generic code at the level of the caller.
//!
//! The layers are our own code, because `candle` adds 33 packages that every build must optimise,
//! and keeps the whole table of words in memory.

mod activations;
mod config;
mod encoder;
mod error;
#[cfg(test)]
mod real_model_tests;
#[cfg(test)]
mod tests;
mod transformer;
mod weights;

pub use config::MODEL_FILES;
pub use encoder::{TextEncoder, TextRole, dot_product};
pub use error::ModelFileError;
