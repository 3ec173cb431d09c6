-- `scope` is a site, or empty for a connection that all sites share. `failures` is 0 while it works.
CREATE TABLE health_entries (
    scope text NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    failures bigint NOT NULL,
    since bigint NOT NULL,
    reported_at bigint NOT NULL,
    words text NOT NULL,
    PRIMARY KEY (scope, kind, name)
);
