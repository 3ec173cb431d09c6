//! The error of a conversion from the wire.

use std::str::FromStr;

/// Why bytes or a message could not be understood.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConvertError {
    /// Not Protobuf of this type.
    #[error("not a valid message: {0}")]
    Decode(#[from] prost::DecodeError),
    /// A field is absent or breaks its documented form.
    #[error("{0} is absent or malformed")]
    InvalidField(&'static str),
}

/// Parses a text of the wire; the error names `field`.
pub fn parse_field<T: FromStr>(s: &str, field: &'static str) -> Result<T, ConvertError> {
    s.parse().map_err(|_| ConvertError::InvalidField(field))
}
