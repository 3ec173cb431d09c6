-- When the administrators of a site last heard of a problem. `medium` is `push` or `email`.
CREATE TABLE health_notices (
    site text NOT NULL REFERENCES sites (id),
    medium text NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    sent_at bigint NOT NULL,
    PRIMARY KEY (site, medium, kind, name)
);
