-- The mails of the last week. `address` is a keyed hash.
CREATE TABLE sent_emails (
    site text NOT NULL REFERENCES sites (id),
    message_id text NOT NULL,
    class text NOT NULL,
    address bytea NOT NULL,
    conversation uuid,
    at bigint NOT NULL,
    PRIMARY KEY (site, message_id)
);

CREATE INDEX sent_emails_by_time ON sent_emails (site, at, class);
CREATE INDEX sent_emails_to_address ON sent_emails (site, address, at);
CREATE INDEX sent_emails_of_conversation ON sent_emails (conversation);
