//! Checks the limits of numbers, shares and distributions.

use crate::scenario::ValueDistribution;
use serde::Deserialize;
use std::ops::{Range, RangeInclusive};
use toml::Spanned;

#[derive(Deserialize, Clone)]
#[serde(
    untagged,
    expecting = "a number, { from, to }, { median, sigma, max } or \"real-messages\""
)]
pub(super) enum RawDistribution {
    Fixed(f64),
    Named(BuiltInDistribution),
    Uniform(RawUniformDistribution),
    LogNormal(RawLogNormalDistribution),
}

#[derive(Deserialize, Clone)]
#[serde(rename_all = "kebab-case")]
pub(super) enum BuiltInDistribution {
    RealMessages,
}

#[derive(Deserialize, Clone)]
#[serde(deny_unknown_fields)]
pub(super) struct RawUniformDistribution {
    from: f64,
    to: f64,
}

#[derive(Deserialize, Clone)]
#[serde(deny_unknown_fields)]
pub(super) struct RawLogNormalDistribution {
    median: f64,
    sigma: f64,
    max: f64,
}

pub(super) fn validate_share(raw: Option<Spanned<f64>>, name: &str) -> ParseResult<Option<f64>> {
    validate_number(raw, name, 0.0..=1.0)
}

pub(super) fn validate_number(
    raw: Option<Spanned<f64>>,
    name: &str,
    range: RangeInclusive<f64>,
) -> ParseResult<Option<f64>> {
    let Some(raw) = raw else { return Ok(None) };
    let value = *raw.get_ref();
    if range.contains(&value) {
        return Ok(Some(value));
    }
    let least = range.start();
    let most = range.end();
    Err(ErrorAtPosition(raw.span(), format!("{name} must be from {least} to {most}, not {value}")))
}

pub(super) fn convert_distribution(
    raw: Option<Spanned<RawDistribution>>,
    name: &str,
    range: RangeInclusive<f64>,
    default: f64,
) -> ParseResult<ValueDistribution> {
    let Some(raw) = raw else { return Ok(ValueDistribution::Fixed(default)) };
    let position = raw.span();
    let (distribution, values) = match raw.into_inner() {
        RawDistribution::Fixed(value) => (ValueDistribution::Fixed(value), vec![value]),
        RawDistribution::Named(BuiltInDistribution::RealMessages) => {
            (ValueDistribution::RealMessageBytes, vec![])
        }
        RawDistribution::Uniform(RawUniformDistribution { from, to }) => {
            (ValueDistribution::Uniform(from, to), vec![from, to])
        }
        RawDistribution::LogNormal(RawLogNormalDistribution { median, sigma, max }) => {
            if !(sigma >= 0.0 && median > 0.0) {
                let reason = format!("{name}: median must be above 0, and sigma must be 0 or more");
                return Err(ErrorAtPosition(position, reason));
            }
            (ValueDistribution::LogNormal { median, sigma, max }, vec![median, max])
        }
    };
    if values.is_sorted() && values.iter().all(|value| range.contains(value)) {
        return Ok(distribution);
    }

    let least = range.start();
    let most = range.end();
    Err(ErrorAtPosition(
        position,
        format!("the values of {name} must be in ascending order, from {least} to {most}"),
    ))
}

/// An error at a position in the text.
pub(super) struct ErrorAtPosition(pub(super) Range<usize>, pub(super) String);

pub(super) type ParseResult<T> = Result<T, ErrorAtPosition>;
