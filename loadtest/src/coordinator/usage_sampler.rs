//! Measures once a second: CPU time and memory of the server, and CPU time of the machine and the
//! generator.

use super::report_aggregator::ResourceSample;
use crate::measurements::MeasurementBucket;
use crate::resource_usage::{
    MachineCpuTime, MemoryPerConnectionEstimator, ResourceUsage, ResourceUsageSource,
};
use crate::results::{ConnectionMemoryPoint, CountedEvent, ServerResourceUsage};
use std::time::{Duration, Instant};

/// All measurements at one time.
#[derive(Debug, Clone, Copy)]
struct UsageSnapshot {
    taken_at: Instant,
    server_usage: Option<ResourceUsage>,
    machine_cpu: Option<MachineCpuTime>,
    generator_cpu: Duration,
}

pub(super) struct UsageSampler {
    source: ResourceUsageSource,
    last_sample: UsageSnapshot,
    /// At the start of the measured period.
    first_measured_sample: Option<UsageSnapshot>,
    last_measured_sample: Option<UsageSnapshot>,
    memory_slope: MemoryPerConnectionEstimator,
    last_resident_bytes: u64,
    /// The server was unreachable at some time, so its total CPU time is unknown.
    has_gaps: bool,
}

/// Results of the measured period.
#[derive(Default)]
pub(super) struct MeasuredUsage {
    pub(super) generator_cores_used: f64,
    pub(super) idle_cpu_share: f64,
    pub(super) stolen_cpu_share: f64,
    pub(super) server_cost: Option<ServerResourceUsage>,
}

impl UsageSampler {
    pub(super) async fn with_first_snapshot(source: ResourceUsageSource) -> Self {
        Self {
            last_sample: take_usage_snapshot(&source, Duration::ZERO).await,
            source,
            first_measured_sample: None,
            last_measured_sample: None,
            memory_slope: MemoryPerConnectionEstimator::default(),
            last_resident_bytes: 0,
            has_gaps: false,
        }
    }

    /// Measures at the end of a second. `generator_cpu` is the generator's total CPU time so far.
    pub(super) async fn sample_resources(
        &mut self,
        is_measured: bool,
        generator_cpu: Duration,
        open_connections: u64,
    ) -> ResourceSample {
        let sample = take_usage_snapshot(&self.source, generator_cpu).await;
        let seconds = (sample.taken_at - self.last_sample.taken_at).as_secs_f64().max(1e-3);
        let cores = |from: Duration, to: Duration| to.saturating_sub(from).as_secs_f64() / seconds;
        let cpu_shares = sample
            .machine_cpu
            .zip(self.last_sample.machine_cpu)
            .map(|(now, last)| now.shares_since(last));
        self.has_gaps |=
            self.source != ResourceUsageSource::NotMeasured && sample.server_usage.is_none();

        if let Some(ResourceUsage { resident_bytes, .. }) = sample.server_usage {
            self.last_resident_bytes = resident_bytes;
            // The warm-up is left out, because a new server still releases memory.
            if is_measured {
                let point = ConnectionMemoryPoint { connections: open_connections, resident_bytes };
                self.memory_slope.add_point(point);
            }
        }
        if is_measured {
            self.first_measured_sample.get_or_insert(self.last_sample);
            self.last_measured_sample = Some(sample);
        }

        let resource_sample = ResourceSample {
            server_cores_used: sample
                .server_usage
                .zip(self.last_sample.server_usage)
                .map(|(n, l)| cores(l.cpu_time, n.cpu_time)),
            server_mib: sample
                .server_usage
                .map(|server| server.resident_bytes as f64 / f64::from(1 << 20)),
            generator_cores_used: Some(cores(self.last_sample.generator_cpu, sample.generator_cpu)),
            stolen_cpu_share: cpu_shares.map(|shares| shares.stolen),
        };
        self.last_sample = sample;
        resource_sample
    }

    pub(super) fn into_measured_usage(self, measured_part: &MeasurementBucket) -> MeasuredUsage {
        let (Some(first), Some(last)) = (self.first_measured_sample, self.last_measured_sample)
        else {
            return MeasuredUsage::default();
        };

        let seconds = (last.taken_at - first.taken_at).as_secs_f64().max(1e-3);
        let cpu_shares =
            last.machine_cpu.zip(first.machine_cpu).map(|(end, begin)| end.shares_since(begin));
        let cpu = match (first.server_usage, last.server_usage) {
            (Some(begin), Some(end)) if !self.has_gaps => {
                Some(end.cpu_time.saturating_sub(begin.cpu_time))
            }
            _ => None,
        };

        let cpu_us_per_event = |cpu: Duration, event| {
            let count = measured_part.event_count(event);
            (count > 0).then(|| cpu.as_secs_f64() * 1e6 / count as f64)
        };
        let server = self.source.source_name().zip(cpu).map(|(source, cpu)| ServerResourceUsage {
            source: source.to_owned(),
            cpu_s: cpu.as_secs_f64(),
            cpu_us_per_message: cpu_us_per_event(cpu, CountedEvent::MessageDelivered),
            cpu_us_per_conversation: cpu_us_per_event(cpu, CountedEvent::ConversationResolved),
            resident_mib: self.last_resident_bytes as f64 / f64::from(1 << 20),
            bytes_per_connection: self.memory_slope.bytes_per_connection(),
            connection_memory_points: self.memory_slope.into_points(),
        });

        let generator_cpu = last.generator_cpu.saturating_sub(first.generator_cpu);
        MeasuredUsage {
            generator_cores_used: generator_cpu.as_secs_f64() / seconds,
            idle_cpu_share: cpu_shares.map_or(0.0, |shares| shares.idle),
            stolen_cpu_share: cpu_shares.map_or(0.0, |shares| shares.stolen),
            server_cost: server,
        }
    }
}

async fn take_usage_snapshot(
    source: &ResourceUsageSource,
    generator_cpu: Duration,
) -> UsageSnapshot {
    UsageSnapshot {
        // A killed server cannot be read. Some scenarios kill it on purpose.
        server_usage: source.read_resource_usage().await.unwrap_or_default(),
        machine_cpu: MachineCpuTime::read_current().ok(),
        taken_at: Instant::now(),
        generator_cpu,
    }
}
