//! Identifies the trace to which a piece of work belongs (W3C Trace Context). The context is only
//! passed on and compared. No decision depends on it.

use std::num::{NonZeroU64, NonZeroU128};

/// A span of a trace. Other spans can be created below it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, derive_more::Display)]
#[display("00-{trace_id:032x}-{span_id:016x}-{:02x}", u8::from(*sampled))]
pub struct TraceContext {
    pub trace_id: NonZeroU128,
    pub span_id: NonZeroU64,
    /// Whether the trace is recorded.
    pub sampled: bool,
}

impl TraceContext {
    /// `None` if one of the numbers is 0.
    pub fn new(trace_id: u128, span_id: u64, sampled: bool) -> Option<Self> {
        Some(Self {
            trace_id: NonZeroU128::new(trace_id)?,
            span_id: NonZeroU64::new(span_id)?,
            sampled,
        })
    }

    /// Reads a `traceparent` header. Later versions of the format may append more fields.
    pub fn parse_traceparent(text: &str) -> Option<Self> {
        let mut parts = text.trim().splitn(5, '-');
        let mut next = |digits: usize| {
            let part = parts.next()?;
            let is_hex = |b: u8| b.is_ascii_digit() || (b'a'..=b'f').contains(&b);
            (part.len() == digits && part.bytes().all(is_hex)).then_some(part)
        };
        let version = next(2)?;
        let trace = next(32)?;
        let span = next(16)?;
        let flags = next(2)?;
        if version == "ff" || (version == "00" && parts.next().is_some()) {
            return None;
        }

        let flags = u8::from_str_radix(flags, 16).ok()?;
        let trace = u128::from_str_radix(trace, 16).ok()?;
        Self::new(trace, u64::from_str_radix(span, 16).ok()?, flags & 1 == 1)
    }

    pub fn trace_id_halves(&self) -> (u64, u64) {
        let trace = self.trace_id.get();
        ((trace >> 64) as u64, trace as u64)
    }

    pub fn from_trace_id_halves(high: u64, low: u64, span: u64, sampled: bool) -> Option<Self> {
        Self::new(u128::from(high) << 64 | u128::from(low), span, sampled)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    #[test]
    fn traceparent_round_trips() {
        let context = TraceContext::parse_traceparent(TEXT).unwrap();
        assert!(context.sampled);
        assert_eq!(context.to_string(), TEXT);
        let (high, low) = context.trace_id_halves();
        let again = TraceContext::from_trace_id_halves(high, low, context.span_id.get(), true);
        assert_eq!(again, Some(context));
        assert!(!TraceContext::parse_traceparent(&TEXT.replace("-01", "-00")).unwrap().sampled);
        let later = TEXT.replacen("00", "cc", 1) + "-what-ever";
        assert_eq!(TraceContext::parse_traceparent(&later), Some(context));
    }

    #[test]
    fn malformed_traceparent_is_rejected() {
        let zero_trace = format!("00-{}-b7ad6b7169203331-01", "0".repeat(32));
        let zero_span = format!("00-0af7651916cd43dd8448eb211c80319c-{}-01", "0".repeat(16));
        let upper = TEXT.to_ascii_uppercase();
        let more = format!("{TEXT}-x");
        let forbidden = TEXT.replacen("00", "ff", 1);
        for wrong in ["", "00", &TEXT[..54], &zero_trace, &zero_span, &upper, &more, &forbidden] {
            assert_eq!(TraceContext::parse_traceparent(wrong), None, "{wrong}");
        }
    }
}
