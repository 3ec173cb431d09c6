-- `email` is JSON. `visitor` is its writer. An erased row has the time 0.
-- `source` is the MIME text from which it is restored.
CREATE TABLE kept_out_emails (
    site text NOT NULL REFERENCES sites (id),
    id text NOT NULL,
    visitor uuid NOT NULL,
    -- The owner of the address that the email names. Their erasure removes it too.
    named_sender uuid NOT NULL,
    conversation uuid,
    received_at bigint NOT NULL,
    is_from_robot boolean NOT NULL,
    is_for_agents boolean NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    email text NOT NULL,
    source bytea NOT NULL,
    PRIMARY KEY (site, id)
);

CREATE INDEX kept_out_emails_by_time ON kept_out_emails (site, received_at);

/*postgres ALTER TABLE kept_out_emails ALTER COLUMN email SET STATISTICS 0;*/
/*postgres ALTER TABLE kept_out_emails ALTER COLUMN source SET STATISTICS 0;*/

CREATE TABLE email_signatures (
    site text NOT NULL REFERENCES sites (id),
    account uuid NOT NULL,
    signature text NOT NULL,
    PRIMARY KEY (site, account)
);
