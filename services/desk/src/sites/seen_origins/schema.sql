CREATE TABLE seen_origins (
    site text NOT NULL REFERENCES sites (id),
    origin text NOT NULL,
    seen_at bigint NOT NULL,
    PRIMARY KEY (site, origin)
);
