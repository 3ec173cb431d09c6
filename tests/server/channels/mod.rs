//! Tests email. The tests of the messengers are written in Python.

pub(crate) mod email;
