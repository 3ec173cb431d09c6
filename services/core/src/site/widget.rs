//! The look and the texts that a site gives its widget. Everything here is public.

use crate::site::images::ImageId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// `None` leaves the choice to the widget.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WidgetSettings {
    /// `#rrggbb` in lower case.
    pub color: Option<String>,
    pub position: Option<WidgetPosition>,
    pub theme: Option<WidgetTheme>,
    pub logo: Option<ImageId>,
    pub team_picture: Option<ImageId>,
    /// Texts that replace the widget's own, by language and key.
    pub texts: BTreeMap<String, BTreeMap<String, String>>,
    /// Whether agents see what a visitor types before it is sent.
    pub show_typing_text: bool,
}

impl WidgetSettings {
    pub fn image_ids(&self) -> impl Iterator<Item = ImageId> {
        self.logo.into_iter().chain(self.team_picture)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WidgetPosition {
    Left,
    Right,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WidgetTheme {
    Light,
    Dark,
}
