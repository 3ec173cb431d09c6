//! The header fields of an email, for the decisions about its author and its sender.

/// From the top, with names in lower case and undecoded values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EmailHeaders(Vec<(String, String)>);

impl<'a> FromIterator<(&'a str, &'a str)> for EmailHeaders {
    fn from_iter<I: IntoIterator<Item = (&'a str, &'a str)>>(fields: I) -> Self {
        let normalize =
            |(name, value): (&str, &str)| (name.to_ascii_lowercase(), value.trim().to_owned());
        Self(fields.into_iter().map(normalize).collect())
    }
}

impl EmailHeaders {
    pub(crate) fn names_and_values(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// `name` must be in lower case.
    pub(crate) fn values_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(field, _)| field == name).map(|(_, value)| value.as_str())
    }
}
