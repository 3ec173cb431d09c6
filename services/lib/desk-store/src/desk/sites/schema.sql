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
-- A desk deletes the data at `due_at`, and moves that time forward while it works.
CREATE TABLE deleted_sites (
    id text PRIMARY KEY,
    due_at bigint,
    is_finished boolean NOT NULL DEFAULT false,
    last_error text
);
