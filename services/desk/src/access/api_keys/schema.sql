-- The last use of each key. The keys themselves are part of the site's configuration.
CREATE TABLE api_key_uses (
    site text NOT NULL REFERENCES sites (id),
    key_id bigint NOT NULL,
    used_at bigint NOT NULL,
    PRIMARY KEY (site, key_id)
);
