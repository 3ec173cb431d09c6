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

-- The emails to administrators about sensitive calls that have not left yet. `notice` is JSON.
CREATE TABLE security_notices (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    due_at bigint NOT NULL,
    notice text NOT NULL,
    PRIMARY KEY (site, id)
);

-- The last address as which the operator's server could send a site's security notices.
CREATE TABLE security_notice_senders (
    site text PRIMARY KEY REFERENCES sites (id),
    sender text NOT NULL
);
