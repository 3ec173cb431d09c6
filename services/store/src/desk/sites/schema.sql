-- `settings` is a SiteConfig as JSON, and `key` is its widget key.
CREATE TABLE sites (
    id text PRIMARY KEY,
    version bigint NOT NULL,
    key text NOT NULL UNIQUE,
    settings text NOT NULL
);
