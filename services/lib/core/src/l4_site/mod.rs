//! A site, whose configuration assembles the settings of all lower layers.

pub mod site;
