-- The access that each site had at its last comparison. `digests` is an AccessDigests as JSON.
CREATE TABLE known_access (
    site text PRIMARY KEY,
    revision bigint NOT NULL,
    digests text NOT NULL
);
