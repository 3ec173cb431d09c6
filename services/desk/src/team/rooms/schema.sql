-- A team room has a name. A direct room has two members, the lower id first.
CREATE TABLE rooms (
    id uuid PRIMARY KEY,
    site text NOT NULL REFERENCES sites (id),
    name text,
    first_member uuid,
    second_member uuid,
    last_seq bigint NOT NULL DEFAULT 0,
    erasure_count bigint NOT NULL DEFAULT 0,
    UNIQUE (site, name),
    UNIQUE (site, first_member, second_member)
);
CREATE INDEX rooms_by_second_member ON rooms (site, second_member);

-- `addressees` and `links` are JSON lists of ids; `links` also has references of conversations.
-- For the padding, see DeskDatabase::erase_rows.
CREATE TABLE room_messages (
    id bytea PRIMARY KEY,
    site text NOT NULL,
    room uuid NOT NULL REFERENCES rooms (id) ON DELETE CASCADE,
    seq bigint NOT NULL,
    author uuid NOT NULL,
    author_name text NOT NULL,
    sent_at bigint NOT NULL,
    addressees text NOT NULL,
    links text NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    body text NOT NULL,
    UNIQUE (room, seq)
);
CREATE INDEX room_messages_by_age ON room_messages (site, sent_at);
CREATE INDEX room_messages_with_links ON room_messages (site) WHERE links <> '[]';
/*postgres ALTER TABLE room_messages ALTER COLUMN body SET STATISTICS 0;*/

-- The team rooms that an account sees while it is a restricted agent.
CREATE TABLE room_members (
    site text NOT NULL,
    account uuid NOT NULL,
    room uuid NOT NULL REFERENCES rooms (id) ON DELETE CASCADE,
    PRIMARY KEY (site, account, room)
);

CREATE TABLE room_reads (
    room uuid NOT NULL REFERENCES rooms (id) ON DELETE CASCADE,
    account uuid NOT NULL,
    read_seq bigint NOT NULL,
    PRIMARY KEY (room, account)
);

-- The site's revision of its rooms at the last change that concerned this account in person.
CREATE TABLE room_revisions (
    site text NOT NULL REFERENCES sites (id),
    account uuid NOT NULL,
    revision bigint NOT NULL,
    PRIMARY KEY (site, account)
);
CREATE INDEX room_revisions_by_revision ON room_revisions (site, revision);
