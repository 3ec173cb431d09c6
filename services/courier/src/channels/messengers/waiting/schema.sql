-- Messages of a messenger that their conversation cannot take yet. `sender` and `id` are hashes.
-- `message` is an IncomingMessage as JSON. For the padding, see DeskDatabase::erase_rows.
CREATE TABLE waiting_channel_messages (
    site text NOT NULL REFERENCES sites (id),
    sender uuid NOT NULL,
    id text NOT NULL,
    channel text NOT NULL,
    visitor uuid NOT NULL,
    conversation uuid NOT NULL,
    place bigint NOT NULL,
    received_at bigint NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    message text NOT NULL,
    PRIMARY KEY (site, sender, id)
);

-- ANALYZE would copy messages into the planner's statistics, where they outlast an erasure.
/*postgres ALTER TABLE waiting_channel_messages ALTER COLUMN message SET STATISTICS 0;*/
