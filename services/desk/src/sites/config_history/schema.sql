-- `size` is the length of `document` in bytes. `summary` is a ConfigVersion as JSON.
CREATE TABLE config_versions (
    site text NOT NULL REFERENCES sites (id),
    version bigint NOT NULL,
    size bigint NOT NULL,
    summary text NOT NULL,
    document text NOT NULL,
    PRIMARY KEY (site, version)
);
