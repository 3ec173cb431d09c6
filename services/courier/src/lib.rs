//! The role `courier`: it follows conversations and runs everything that talks to the outside.
