//! Converts Rust types to the messages of the internal schema and back. No conversion may lose a
//! value.

mod conversation;
mod declare;
mod statistics;
mod values;

pub(crate) use declare::{
    variant_payload, wire_enum, wire_message, wire_oneof, wire_required, wire_struct, wire_tuple,
    wire_wrapper,
};

use frontdesk_proto::ApiError;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A type that travels as `P`, which is prost's type for a message or a field.
pub(crate) trait Wire<P>: Sized {
    fn to_wire(&self) -> P;

    fn from_wire(wire: P) -> Result<Self, MalformedField>;
}

/// Names only the innermost field, because a value may be personal data.
#[derive(Debug, Default, PartialEq, Eq, thiserror::Error)]
#[error("{} is absent or malformed", .0.unwrap_or("a field"))]
pub(crate) struct MalformedField(Option<&'static str>);

pub(crate) fn read_field<T: Wire<P>, P>(wire: P, name: &'static str) -> Result<T, MalformedField> {
    T::from_wire(wire).map_err(|inner| MalformedField(inner.0.or(Some(name))))
}

/// The sender is a process of this cluster, so a malformed message is a bug.
pub(crate) fn decoding_error(error: impl std::fmt::Display) -> ApiError {
    ApiError::Internal(format!("cannot decode a message from another process: {error}"))
}

impl<T: Wire<P>, P> Wire<Option<P>> for Option<T> {
    fn to_wire(&self) -> Option<P> {
        self.as_ref().map(T::to_wire)
    }

    fn from_wire(wire: Option<P>) -> Result<Self, MalformedField> {
        wire.map(T::from_wire).transpose()
    }
}

impl<T: Wire<P>, P> Wire<Vec<P>> for Vec<T> {
    fn to_wire(&self) -> Vec<P> {
        self.iter().map(T::to_wire).collect()
    }

    fn from_wire(wire: Vec<P>) -> Result<Self, MalformedField> {
        // `collect` would keep the allocation of the messages, which are much larger.
        let mut items = Self::with_capacity(wire.len());
        for item in wire {
            items.push(T::from_wire(item)?);
        }
        Ok(items)
    }
}

impl<T: Wire<P> + Ord, P> Wire<Vec<P>> for BTreeSet<T> {
    fn to_wire(&self) -> Vec<P> {
        self.iter().map(T::to_wire).collect()
    }

    fn from_wire(wire: Vec<P>) -> Result<Self, MalformedField> {
        wire.into_iter().map(T::from_wire).collect()
    }
}

impl<K: Wire<String> + Ord, V: Wire<P>, P> Wire<BTreeMap<String, P>> for BTreeMap<K, V> {
    fn to_wire(&self) -> BTreeMap<String, P> {
        self.iter().map(|(key, value)| (key.to_wire(), value.to_wire())).collect()
    }

    fn from_wire(wire: BTreeMap<String, P>) -> Result<Self, MalformedField> {
        wire.into_iter()
            .map(|(key, value)| Ok((K::from_wire(key)?, V::from_wire(value)?)))
            .collect()
    }
}

impl<T: Wire<P>, P> Wire<P> for Arc<T> {
    fn to_wire(&self) -> P {
        T::to_wire(self)
    }

    fn from_wire(wire: P) -> Result<Self, MalformedField> {
        T::from_wire(wire).map(Self::new)
    }
}

impl<T: Wire<P>, P> Wire<P> for Box<T> {
    fn to_wire(&self) -> P {
        T::to_wire(self)
    }

    fn from_wire(wire: P) -> Result<Self, MalformedField> {
        T::from_wire(wire).map(Self::new)
    }
}
