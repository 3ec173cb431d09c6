-- The confirmed writes that have left for an MCP server. `id` is a hash of the conversation and the run.
CREATE TABLE started_tool_calls (
    site text NOT NULL REFERENCES sites (id),
    id bytea NOT NULL,
    started_at bigint NOT NULL,
    PRIMARY KEY (site, id)
);
