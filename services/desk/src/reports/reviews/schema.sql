-- `began_at` names the row in `report_shares`. `score` is 0 to 10,000. `review` is a `Review`
-- as JSON, without its comments, so the row has no data of the customer.
CREATE TABLE reviews (
    site text NOT NULL REFERENCES sites (id),
    id uuid PRIMARY KEY,
    conversation uuid NOT NULL,
    agent uuid NOT NULL,
    reviewer uuid NOT NULL,
    began_at bigint NOT NULL,
    saved_at bigint NOT NULL,
    score bigint NOT NULL,
    is_unread boolean NOT NULL,
    review text NOT NULL
);
CREATE INDEX reviews_of_conversation ON reviews (site, conversation, saved_at, id, agent);
CREATE INDEX reviews_by_share ON reviews (site, began_at, conversation, agent, score);
CREATE INDEX reviews_by_time ON reviews (site, saved_at, id, agent);
CREATE INDEX reviews_unread ON reviews (site, agent) WHERE is_unread;

-- `body` is JSON. A withdrawn comment stays as an empty row, so that an erasure still clears
-- SQLite's log: see DeskDatabase::erase_rows.
CREATE TABLE review_comments (
    site text NOT NULL REFERENCES sites (id),
    conversation uuid NOT NULL,
    review uuid NOT NULL,
    seq bigint NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    body text NOT NULL,
    PRIMARY KEY (review, seq)
);
CREATE INDEX review_comments_of_conversation ON review_comments (conversation);
/*postgres ALTER TABLE review_comments ALTER COLUMN body SET STATISTICS 0;*/
