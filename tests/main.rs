//! The tests that start the real binary. They are one program, so that the folder of a test is also
//! the beginning of its name, and so that their shared code is compiled and linked only once.
//!
//! Run them with `make test`, which builds the binary first and starts one cluster at a time.

/// A selector for `wait_for_push`: it takes a value from a frame that matches the pattern.
macro_rules! pick_frame {
    ($pattern:pat $(if $guard:expr)? => $value:expr) => {
        |frame: &frontdesk_proto::v1::server_frame::Frame| match frame {
            $pattern $(if $guard)? => Some($value),
            _ => None,
        }
    };
}

mod cluster;
mod server;
mod slow;
