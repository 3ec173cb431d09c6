//! The reference pages of the handbook, as Markdown. They are made from the declarations in the
//! code, so nobody keeps them by hand.

mod api_page;
mod schema_tables;

use crate::cli::{FrontdeskCli, ReferencePage};
use crate::settings::FrontdeskSettings;
use frontdesk_core::limits::{Counting, LIMITS, Limit, Resource};
use frontdesk_core::size_limits::{SIZE_LIMITS, SizeLimit};
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use frontdesk_desk_rpc::api_methods::SchemaError;
use frontdesk_telemetry::metric_catalog::{self, Metric, MetricLabel};
use schema_tables::{SchemaTables, description, table};
use schemars::schema_for;

const MIB: u64 = 1024 * 1024;

pub(crate) fn render_page(page: ReferencePage) -> Result<String, SchemaError> {
    Ok(match page {
        ReferencePage::SiteSettings => {
            format!("# Settings of a site\n\n{}", SchemaTables::render_document(&SITE_SCHEMA))
        }
        ReferencePage::Api => {
            let document = serde_json::from_str(frontdesk_gateway::openapi_document()?);
            api_page::render_api_page(&document.map_err(|error| SchemaError(error.to_string()))?)
        }
        ReferencePage::ServerSettings => {
            let schema = schema_for!(FrontdeskSettings).to_value();
            format!("# Settings of the server\n\n{}", SchemaTables::render_document(&schema))
        }
        ReferencePage::Openapi => format!("{}\n", frontdesk_gateway::openapi_document()?),
        ReferencePage::Channels => channels_page(&frontdesk_courier::list_channel_kinds()),
        ReferencePage::Limits => limits_page(),
        ReferencePage::Metrics => metrics_page(),
        ReferencePage::Commands => {
            let options = clap_markdown::MarkdownOptions::new().title("Commands".to_owned());
            clap_markdown::help_markdown_custom::<FrontdeskCli>(&options.show_footer(false))
        }
    })
}

pub(crate) fn channels_page(kinds: &[frontdesk_proto::v1::ChannelKind]) -> String {
    let sections = kinds.iter().map(|kind| {
        let settings = kind.settings.iter().cloned();
        let rows =
            settings.map(|s| [format!("`{}`", s.name), s.r#type, s.default_value, s.description]);
        let settings = table(["setting", "type", "default", "meaning"], rows);
        format!("## {} (`{}`)\n\n{settings}", kind.title, kind.kind)
    });
    format!("# Settings of channels\n\n{}", Vec::from_iter(sections).join("\n"))
}

fn limits_page() -> String {
    let resources = schema_for!(Resource).to_value();
    let row = |limit: &Limit| {
        let format_amount = |amount: u64| {
            let in_mib = limit.name.contains("bytes") && amount.is_multiple_of(MIB);
            if in_mib { format!("{} MiB", amount / MIB) } else { amount.to_string() }
        };
        let burst = match limit.resource.counting() {
            Counting::Held => String::new(),
            Counting::Rate(rate) => format_amount(limit.amount * u64::from(rate.burst_periods)),
        };
        let mut variants = resources["oneOf"].as_array().into_iter().flatten();
        let variant = variants.find(|variant| variant["const"] == format!("{:?}", limit.resource));
        let meaning = variant.map(description).unwrap_or_default();
        [format!("`{}`", limit.name), format_amount(limit.amount), burst, meaning]
    };
    let size_row = |limit: &SizeLimit| {
        let name = format!("`{}`", limit.name.to_lowercase());
        [name, limit.max.to_string(), limit.unit.to_string(), limit.meaning.trim().to_owned()]
    };
    format!(
        "# Limits\n\n\
         Change a limit in `[gateway.limits]`, with sizes in bytes. A limit with a burst is an\n\
         average. The others count what is in use at the same time. A client over a limit gets\n\
         status 429, unless the table names another rejection.\n\n{}\n\
         ## Sizes of texts and lists\n\n\
         These sizes are fixed. A request that exceeds one changes nothing, and its rejection names\n\
         the field and the limit.\n\n{}",
        table(["limit", "default", "burst", "meaning"], LIMITS.iter().map(row)),
        table(["size", "at most", "unit", "meaning"], SIZE_LIMITS.iter().map(size_row))
    )
}

fn metrics_page() -> String {
    let row = |metric: Metric| {
        let describe = |label: &MetricLabel| match label.values {
            [] => format!("`{}`: its name in the code", label.name),
            values => format!("`{}`: {}", label.name, values.join(", ")),
        };
        let labels = metric.labels.iter().map(describe).collect::<Vec<_>>().join("; ");
        let name = format!("`{}`", metric.name);
        let unit = metric.unit().unwrap_or_default().to_owned();
        [name, metric.kind.to_string(), unit, labels, metric.help.to_owned()]
    };
    let rows = metric_catalog::all_metrics().into_iter().map(row);
    format!(
        "# Metrics\n\n\
         Each process serves the metrics of its roles at `/metrics`, in the format of Prometheus.\n\
         No label takes its value from a request. A histogram has the series `_bucket`, `_sum` and\n\
         `_count`.\n\n{}",
        table(["name", "kind", "unit", "labels", "meaning"], rows)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_setting_and_limit_has_a_meaning() {
        use ReferencePage::{Limits, ServerSettings, SiteSettings};
        for page in [SiteSettings, ServerSettings, Limits] {
            let text = render_page(page).unwrap();
            // A value of a choice has no type either, and may explain itself.
            let is_bare = |row: &&str| row.ends_with("|  |") && !row.ends_with("|  |  |  |");
            let bare_rows: Vec<_> = text.lines().filter(is_bare).collect();
            assert!(bare_rows.is_empty(), "{page:?} lacks doc comments:\n{}", bare_rows.join("\n"));
        }
    }

    #[test]
    fn pages_show_the_declarations() {
        for (page, line) in [
            (ReferencePage::ServerSettings, "| `port` | integer, `1` to `65535` | `6379` | The"),
            (
                ReferencePage::Limits,
                "| `person_history_bytes_per_second` | 1 MiB | 10 MiB | Stored",
            ),
            (ReferencePage::SiteSettings, "| `offer_timeout` | duration, `5s` to `10m` | `30s` |"),
            (
                ReferencePage::SiteSettings,
                "| `queues` | list of [`Queue`](#queue), up to 256 items",
            ),
            (ReferencePage::Api, "## `DELETE /v1/blocks/{visitor_id}`\n\n`LiftVisitorBlock`: Ends"),
            (ReferencePage::Api, "[`GET /v1/blocks`](#get-v1blocks)"),
            (ReferencePage::Api, "| `dryRun` | boolean |"),
            (ReferencePage::Metrics, "| `frontdesk_rejected_total` | counter |"),
            (ReferencePage::Commands, "## `frontdesk ctl raft status`"),
        ] {
            assert!(render_page(page).unwrap().contains(line), "{page:?} lacks {line}");
        }
    }
}
