-- `settings` is a SiteConfig as JSON, and `key` is its widget key.
-- A program that does not know `format` would drop settings, so it must not change the row.
CREATE TABLE sites (
    id text PRIMARY KEY,
    version bigint NOT NULL,
    key text NOT NULL UNIQUE,
    settings text NOT NULL,
    format bigint NOT NULL DEFAULT 1
);

-- A row hides its site at once, and keeps the id from ever naming another site.
-- `is_finished` says that a desk has deleted the data once. A second pass may still follow.
CREATE TABLE deleted_sites (
    id text PRIMARY KEY,
    is_finished boolean NOT NULL DEFAULT false
);
