-- Logos, team pictures and the pictures of agents. `name` is an ImageKey.
CREATE TABLE site_images (
    site text NOT NULL REFERENCES sites (id),
    name text NOT NULL,
    used_at bigint NOT NULL,
    content bytea NOT NULL,
    PRIMARY KEY (site, name)
);

CREATE INDEX images_by_name ON site_images (name);
