//! The trait `Wire`, and its implementations for options, collections and pointers.

use super::error::ConvertError;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// A type that travels as `P`, which is prost's type for a message or a field.
///
/// `Owner` is the `WireOwner` of the crate with the implementation, and callers leave it to the
/// compiler. Without it, Rust's orphan rule would let no other crate convert a type of `core`.
pub trait Wire<P, Owner = crate::WireOwner>: Sized {
    /// To the wire.
    fn to_wire(&self) -> P;

    /// From the wire.
    fn from_wire(wire: P) -> Result<Self, ConvertError>;
}

/// The error for a value that does not know the name of its field.
pub const MALFORMED: ConvertError = ConvertError::InvalidField("a field");

/// The error names only the innermost field, because a value may be personal data.
pub fn read_field<T: Wire<P, O>, P, O>(wire: P, name: &'static str) -> Result<T, ConvertError> {
    T::from_wire(wire)
        .map_err(|error| if error == MALFORMED { ConvertError::InvalidField(name) } else { error })
}

/// In the public schema, an empty text means that the value is absent.
impl<T: Wire<String, O>, O> Wire<String, O> for Option<T> {
    fn to_wire(&self) -> String {
        self.as_ref().map(T::to_wire).unwrap_or_default()
    }

    fn from_wire(text: String) -> Result<Self, ConvertError> {
        (!text.is_empty()).then(|| T::from_wire(text)).transpose()
    }
}

/// In the public schema, so does the unspecified value of an enum.
impl<T: Wire<i32, O>, O> Wire<i32, O> for Option<T> {
    fn to_wire(&self) -> i32 {
        self.as_ref().map_or(0, T::to_wire)
    }

    fn from_wire(number: i32) -> Result<Self, ConvertError> {
        (number != 0).then(|| T::from_wire(number)).transpose()
    }
}

impl<T: Wire<P, O>, P, O> Wire<Option<P>, O> for Option<T> {
    fn to_wire(&self) -> Option<P> {
        self.as_ref().map(T::to_wire)
    }

    fn from_wire(wire: Option<P>) -> Result<Self, ConvertError> {
        wire.map(T::from_wire).transpose()
    }
}

impl<T: Wire<P, O>, P, O> Wire<Vec<P>, O> for Vec<T> {
    fn to_wire(&self) -> Vec<P> {
        self.iter().map(T::to_wire).collect()
    }

    fn from_wire(wire: Vec<P>) -> Result<Self, ConvertError> {
        // `collect` would keep the allocation of the messages, which are much larger.
        let mut items = Self::with_capacity(wire.len());
        for item in wire {
            items.push(T::from_wire(item)?);
        }
        Ok(items)
    }
}

impl<T: Wire<P, O> + Ord, P, O> Wire<Vec<P>, O> for BTreeSet<T> {
    fn to_wire(&self) -> Vec<P> {
        self.iter().map(T::to_wire).collect()
    }

    fn from_wire(wire: Vec<P>) -> Result<Self, ConvertError> {
        wire.into_iter().map(T::from_wire).collect()
    }
}

impl<K: Wire<String> + Ord, V: Wire<P, O>, P, O> Wire<BTreeMap<String, P>, O> for BTreeMap<K, V> {
    fn to_wire(&self) -> BTreeMap<String, P> {
        self.iter().map(|(key, value)| (key.to_wire(), value.to_wire())).collect()
    }

    fn from_wire(wire: BTreeMap<String, P>) -> Result<Self, ConvertError> {
        wire.into_iter()
            .map(|(key, value)| Ok((K::from_wire(key)?, V::from_wire(value)?)))
            .collect()
    }
}

impl<K: Wire<String> + Ord, V: Wire<P, O>, P, O> Wire<HashMap<String, P>, O> for BTreeMap<K, V> {
    fn to_wire(&self) -> HashMap<String, P> {
        self.iter().map(|(key, value)| (key.to_wire(), value.to_wire())).collect()
    }

    fn from_wire(wire: HashMap<String, P>) -> Result<Self, ConvertError> {
        wire.into_iter()
            .map(|(key, value)| Ok((K::from_wire(key)?, V::from_wire(value)?)))
            .collect()
    }
}

impl<T: Wire<P, O>, P, O> Wire<P, O> for Arc<T> {
    fn to_wire(&self) -> P {
        T::to_wire(self)
    }

    fn from_wire(wire: P) -> Result<Self, ConvertError> {
        T::from_wire(wire).map(Self::new)
    }
}

impl<T: Wire<P, O>, P, O> Wire<P, O> for Box<T> {
    fn to_wire(&self) -> P {
        T::to_wire(self)
    }

    fn from_wire(wire: P) -> Result<Self, ConvertError> {
        T::from_wire(wire).map(Self::new)
    }
}
