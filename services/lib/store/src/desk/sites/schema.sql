-- `settings` is a SiteConfig as JSON, and `key` is its widget key.
-- A program that does not know `format` would drop settings, so it must not change the row.
CREATE TABLE sites (
    id text PRIMARY KEY,
    version bigint NOT NULL,
    key text NOT NULL UNIQUE,
    settings text NOT NULL,
    format bigint NOT NULL DEFAULT 1
);
