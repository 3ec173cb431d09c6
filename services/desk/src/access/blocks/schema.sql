-- The padding lets SQLite erase the details without a trace: see DeskDatabase::erase_rows.
CREATE TABLE visitor_blocks (
    site text NOT NULL REFERENCES sites (id),
    visitor uuid NOT NULL,
    -- The nil UUID if the block covers the whole visitor, or else its conversation.
    scope uuid NOT NULL,
    named_sender uuid NOT NULL,
    created_at bigint NOT NULL,
    ends_at bigint NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    details text NOT NULL,
    PRIMARY KEY (site, visitor, scope)
);

CREATE INDEX visitor_blocks_by_sender ON visitor_blocks (site, named_sender);

-- ANALYZE would copy details into the planner's statistics, where they outlast an erasure.
/*postgres ALTER TABLE visitor_blocks ALTER COLUMN details SET STATISTICS 0;*/
