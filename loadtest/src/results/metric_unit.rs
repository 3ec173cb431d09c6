//! Units for reading and showing the values of metrics.

/// The kind of a metric's value. It determines the base unit of its measurements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quantity {
    /// In microseconds.
    Time,
    /// Per second.
    Rate,
    /// A share of one.
    Share,
    Bytes,
    Mebibytes,
    /// A plain number.
    Number,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, derive_more::Display)]
pub enum MetricUnit {
    #[display("us")]
    Microseconds,
    #[display("ms")]
    Milliseconds,
    #[display("s")]
    Seconds,
    #[display("min")]
    Minutes,
    #[display("/s")]
    PerSecond,
    #[display("%")]
    Percent,
    #[display("B")]
    Bytes,
    #[display("KiB")]
    Kibibytes,
    #[display("MiB")]
    Mebibytes,
    #[display("GiB")]
    Gibibytes,
    /// No unit: a count, or a share from 0 to 1.
    #[display("")]
    Unitless,
}

impl MetricUnit {
    /// Finds the unit for this quantity. The error lists the valid units.
    pub(crate) fn parse_for_quantity(text: &str, quantity: Quantity) -> Result<Self, &'static str> {
        match (quantity, text) {
            (Quantity::Time, "us" | "µs" | "μs") => Ok(Self::Microseconds),
            (Quantity::Time, "ms") => Ok(Self::Milliseconds),
            (Quantity::Time, "s") => Ok(Self::Seconds),
            (Quantity::Time, "min") => Ok(Self::Minutes),
            (Quantity::Time, _) => Err("us, ms, s or min"),
            (Quantity::Rate, "/s") => Ok(Self::PerSecond),
            (Quantity::Rate, _) => Err("/s"),
            (Quantity::Share, "%") => Ok(Self::Percent),
            (Quantity::Share | Quantity::Number, "") => Ok(Self::Unitless),
            (Quantity::Share, _) => Err("%, or no unit for a number from 0 to 1"),
            (Quantity::Bytes, "B") => Ok(Self::Bytes),
            (Quantity::Bytes | Quantity::Mebibytes, "KiB") => Ok(Self::Kibibytes),
            (Quantity::Bytes | Quantity::Mebibytes, "MiB") | (Quantity::Mebibytes, "") => {
                Ok(Self::Mebibytes)
            }
            (Quantity::Bytes | Quantity::Mebibytes, "GiB") => Ok(Self::Gibibytes),
            (Quantity::Bytes, _) => Err("B, KiB, MiB or GiB"),
            (Quantity::Mebibytes, _) => Err("KiB, MiB or GiB"),
            (Quantity::Number, _) => Err("no unit"),
        }
    }

    /// Converts a measured value. The unit must fit `quantity`.
    pub(crate) fn convert_from_base_unit(self, measured: f64, quantity: Quantity) -> f64 {
        // Multiplying or dividing by whole numbers keeps round values round.
        match (self, quantity) {
            (Self::Milliseconds, _) => measured / 1e3,
            (Self::Seconds, _) => measured / 1e6,
            (Self::Minutes, _) => measured / 60e6,
            (Self::Percent, _) => measured * 100.0,
            (Self::Kibibytes, Quantity::Mebibytes) => measured * 1024.0,
            (Self::Gibibytes, Quantity::Mebibytes) => measured / 1024.0,
            (Self::Kibibytes, _) => measured / 1024.0,
            (Self::Mebibytes, Quantity::Bytes) => measured / 1_048_576.0,
            (Self::Gibibytes, _) => measured / 1_073_741_824.0,
            (
                Self::Microseconds
                | Self::PerSecond
                | Self::Bytes
                | Self::Mebibytes
                | Self::Unitless,
                _,
            ) => measured,
        }
    }
}
