-- The secret for the hashes of addresses. It signs nothing.
CREATE TABLE email_key (
    id bigint PRIMARY KEY CHECK (id = 1),
    secret bytea NOT NULL
);

-- Keyed hashes of the addresses that have unsubscribed.
CREATE TABLE email_suppressions (
    site text NOT NULL REFERENCES sites (id),
    address bytea NOT NULL,
    PRIMARY KEY (site, address)
);
