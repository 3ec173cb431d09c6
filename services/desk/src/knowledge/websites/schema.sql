-- `settings` are WebsiteSettings, and `report` is a CrawlReport, both in JSON.
-- `progress` is NULL between crawls.
CREATE TABLE websites (
    site text NOT NULL REFERENCES sites (id),
    url text NOT NULL,
    settings text NOT NULL,
    progress bigint,
    crawled_at bigint,
    report text NOT NULL,
    PRIMARY KEY (site, url)
);

-- The articles that mirror a page. If two websites have a page, it belongs to the first.
CREATE TABLE website_sources (
    site text NOT NULL,
    article uuid NOT NULL,
    website text NOT NULL,
    PRIMARY KEY (site, article),
    FOREIGN KEY (site, article) REFERENCES articles (site, id) ON DELETE CASCADE
);
