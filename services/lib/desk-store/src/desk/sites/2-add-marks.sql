-- The texts of a site's `SiteMark`s. They belong to the settings of `sites.marked_version`. Version
-- 0.1 saves a site without its marks, so a site whose two versions differ counts as having all marks.
CREATE TABLE site_marks (
    mark text NOT NULL,
    site text NOT NULL REFERENCES sites (id),
    PRIMARY KEY (mark, site)
) /*sqlite WITHOUT ROWID*/;

ALTER TABLE sites ADD COLUMN marked_version bigint NOT NULL DEFAULT 0;
