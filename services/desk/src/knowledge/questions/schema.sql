-- The padding lets SQLite erase a text without a trace: see DeskDatabase::erase_rows. Texts are JSON.
CREATE TABLE sorted_questions (
    site text NOT NULL REFERENCES sites (id),
    conversation uuid PRIMARY KEY,
    sorted_at bigint NOT NULL,
    article uuid,
    -- A hash of the accepted passage's text, or 0 if the whole article counts.
    passage bigint NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    question text NOT NULL
);
CREATE INDEX sorted_questions_of_site ON sorted_questions (site, sorted_at);
/*postgres ALTER TABLE sorted_questions ALTER COLUMN question SET STATISTICS 0;*/

-- Anonymous daily counts. `subject` is the id of an article, or a searched text.
CREATE TABLE help_signals (
    site text NOT NULL REFERENCES sites (id),
    kind text NOT NULL,
    day bigint NOT NULL,
    subject text NOT NULL,
    times bigint NOT NULL,
    PRIMARY KEY (site, kind, day, subject)
);
