-- `email` is a hash of the sender and the Message-ID.
CREATE TABLE incoming_emails (
    site text NOT NULL REFERENCES sites (id),
    email text NOT NULL,
    conversation uuid NOT NULL,
    is_appended boolean NOT NULL,
    received_at bigint NOT NULL,
    -- A hash of the sender, if the email has started a conversation with a claimed address.
    claimant uuid,
    PRIMARY KEY (site, email)
);

CREATE INDEX incoming_emails_by_age ON incoming_emails (site, received_at);
CREATE INDEX incoming_emails_by_claimant ON incoming_emails (site, claimant, received_at)
    WHERE claimant IS NOT NULL;

-- `mailbox` names the account and the folder, without a password.
CREATE TABLE mailbox_cursors (
    mailbox text PRIMARY KEY,
    uid_validity bigint NOT NULL,
    last_uid bigint NOT NULL,
    renumbered_until_uid bigint NOT NULL,
    handled_until bigint NOT NULL
);

-- `site` is empty while it is unknown.
CREATE TABLE postponed_emails (
    mailbox text NOT NULL,
    uid bigint NOT NULL,
    site text NOT NULL,
    handled_until bigint NOT NULL,
    waits_since bigint NOT NULL,
    retry_at bigint NOT NULL,
    PRIMARY KEY (mailbox, uid)
);
