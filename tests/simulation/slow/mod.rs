//! The simulations that only the suite `slow/seeds` runs.

mod cluster;
mod stream;
mod week;
