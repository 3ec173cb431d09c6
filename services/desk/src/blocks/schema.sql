-- The padding lets SQLite erase the details without a trace: see DeskDatabase::erase_rows.
CREATE TABLE visitor_blocks (
    site text NOT NULL REFERENCES sites (id),
    visitor uuid NOT NULL,
    created_at bigint NOT NULL,
    ends_at bigint NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    details text NOT NULL,
    PRIMARY KEY (site, visitor)
);

-- ANALYZE would copy details into the planner's statistics, where they outlast an erasure.
/*postgres ALTER TABLE visitor_blocks ALTER COLUMN details SET STATISTICS 0;*/
