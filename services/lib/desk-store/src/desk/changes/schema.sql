-- One row. A writer locks it until its commit, so no change appears behind a reader's position.
CREATE TABLE change_counter (
    is_only_row boolean PRIMARY KEY,
    number bigint NOT NULL
);

-- The newest changes of all sites. A row outlives its site, because a deletion is a change too.
CREATE TABLE change_log (
    number bigint PRIMARY KEY,
    version bigint NOT NULL UNIQUE,
    changed_site text NOT NULL,
    topic text NOT NULL
);
