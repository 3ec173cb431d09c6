-- Tokens, pull cursors and states. `sealed` is encrypted. `channel` may be the address of a mailbox.
CREATE TABLE channel_entries (
    site text NOT NULL REFERENCES sites (id),
    channel text NOT NULL,
    entry text NOT NULL,
    sealed bytea NOT NULL,
    dated_at bigint NOT NULL,
    PRIMARY KEY (site, channel, entry)
);

-- `sender` is a hash of channel and address. An alias has the `visitor` of the old address. The rows
-- hold only ids and outlast an erasure, so that a repeat does not bring an erased message back.
CREATE TABLE channel_senders (
    site text NOT NULL REFERENCES sites (id),
    sender uuid NOT NULL,
    visitor uuid NOT NULL,
    conversation uuid NOT NULL,
    earlier_conversation uuid,
    PRIMARY KEY (site, sender)
);

CREATE INDEX channel_senders_of_conversation ON channel_senders (conversation);

-- Hashes of messages that were taken back. A removal may arrive before its message.
CREATE TABLE channel_removals (
    site text NOT NULL REFERENCES sites (id),
    message text NOT NULL,
    kept_until bigint NOT NULL,
    PRIMARY KEY (site, message)
);

-- The last STOP or START of each address. `address` is a keyed hash.
CREATE TABLE channel_opt_outs (
    site text NOT NULL REFERENCES sites (id),
    address bytea NOT NULL,
    is_opted_out boolean NOT NULL,
    chosen_at bigint NOT NULL,
    PRIMARY KEY (site, address)
);
