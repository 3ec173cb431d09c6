-- `body` is the JSON of an AssistantTest, and empty during its erasure. The padding lets SQLite erase
-- it without a trace: see DeskDatabase::erase_rows.
CREATE TABLE assistant_tests (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    conversation uuid,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    name text NOT NULL,
    body text NOT NULL,
    PRIMARY KEY (site, id)
);
/*postgres ALTER TABLE assistant_tests ALTER COLUMN name SET STATISTICS 0;*/
/*postgres ALTER TABLE assistant_tests ALTER COLUMN body SET STATISTICS 0;*/
