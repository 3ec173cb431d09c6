-- The mails of the last week. `address` is a keyed hash.
CREATE TABLE sent_mails (
    site text NOT NULL REFERENCES sites (id),
    message_id text NOT NULL,
    class text NOT NULL,
    address bytea NOT NULL,
    conversation uuid,
    at bigint NOT NULL,
    PRIMARY KEY (site, message_id)
);

CREATE INDEX sent_mails_by_time ON sent_mails (site, at, class);
CREATE INDEX sent_mails_to_address ON sent_mails (site, address, at);
CREATE INDEX sent_mails_of_conversation ON sent_mails (conversation);
