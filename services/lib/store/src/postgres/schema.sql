-- The journal. Every key contains the shard, so that a distributed database can split the tables
-- by it.

CREATE TABLE shards (
    shard smallint PRIMARY KEY,
    epoch bigint NOT NULL
);

-- A row has the records from first_seq to seq. journal/event_rows.rs describes key_hashes and
-- records. Two concurrent appends after the same head have the same key, so one of them fails.
CREATE TABLE events (
    conversation uuid NOT NULL,
    first_seq bigint NOT NULL,
    seq bigint NOT NULL,
    shard smallint NOT NULL,
    has_public_record boolean NOT NULL,
    key_hashes bytea NOT NULL,
    records bytea NOT NULL,
    PRIMARY KEY (conversation, first_seq, shard)
) WITH (toast_tuple_target = 4080);

-- The keys of messages in very long conversations. journal/key_index.rs handles the earlier keys.
CREATE TABLE late_keys (
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    shard smallint NOT NULL,
    key_hash bytea NOT NULL,
    PRIMARY KEY (conversation, key_hash, shard)
);

-- Summaries for lists of conversations. The unresolved ones change often, so they have a small
-- partition, which autovacuum cleans often and quickly. For a resolved one, timer_at is the start of
-- its retention.
CREATE TABLE conversations (
    shard smallint NOT NULL,
    id uuid NOT NULL,
    site text NOT NULL,
    visitor uuid NOT NULL,
    phase smallint NOT NULL,
    agent uuid,
    last_agent uuid,
    updated_at bigint NOT NULL,
    timer_at bigint NOT NULL DEFAULT 0,
    summary bytea NOT NULL
) PARTITION BY LIST (phase);

CREATE TABLE unresolved_conversations PARTITION OF conversations (PRIMARY KEY (id, shard))
    FOR VALUES IN (0, 1, 2, 4) WITH (vacuum_truncate = false);
CREATE TABLE resolved_conversations PARTITION OF conversations (PRIMARY KEY (id, shard))
    FOR VALUES IN (3);

CREATE INDEX conversations_of_site ON conversations (site, updated_at);
CREATE INDEX conversations_of_visitor ON conversations (visitor, updated_at);
CREATE INDEX conversations_of_agent ON conversations (agent, updated_at) WHERE agent IS NOT NULL;
CREATE INDEX conversations_resolved_by ON resolved_conversations (last_agent, updated_at);
CREATE INDEX conversations_retained ON resolved_conversations (site, timer_at, id);
CREATE INDEX conversations_open ON unresolved_conversations (updated_at) WHERE phase < 3;
CREATE INDEX conversations_timers ON unresolved_conversations (timer_at, id) WHERE phase = 4;

CREATE TABLE snapshots (
    shard smallint NOT NULL,
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    payload bytea NOT NULL,
    PRIMARY KEY (conversation, shard)
);

CREATE TABLE read_cursors (
    shard smallint NOT NULL,
    conversation uuid NOT NULL,
    visitor bigint NOT NULL,
    agent bigint NOT NULL,
    PRIMARY KEY (conversation, shard)
);

-- Conversations whose erasure is not finished. The events up to erased_up_to have no content.
CREATE TABLE pending_erasures (
    conversation uuid PRIMARY KEY,
    site text NOT NULL,
    reason text NOT NULL,
    erased_up_to bigint NOT NULL
);

-- The commit log, which conversation/src/commit_log.rs explains. log_rows.rs describes entries. Ids
-- hardly compress, and a row of up to 300 entries stays in its page. A vacuum that shortened the
-- file would stop the appends meanwhile.
CREATE TABLE commit_log (
    number bigint NOT NULL,
    token bigint NOT NULL,
    written_at bigint NOT NULL,
    track smallint NOT NULL,
    entries bytea NOT NULL,
    PRIMARY KEY (track, number)
) WITH (toast_tuple_target = 8160, vacuum_truncate = false);

ALTER TABLE commit_log ALTER COLUMN entries SET STORAGE EXTERNAL;
ALTER TABLE commit_log ALTER COLUMN entries SET STATISTICS 0;

-- Raises the epochs of shards, all or none. If a shard already has a higher epoch, returns the
-- first such shard and that epoch. The lock waits for running appends. Later appends see the new
-- epochs.
CREATE FUNCTION claim_shards(c_shard smallint[], c_epoch bigint[])
RETURNS TABLE (lost_shard smallint, owner_epoch bigint) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock(17491, s)
    FROM (SELECT DISTINCT unnest(c_shard)::integer AS s ORDER BY 1) claimed;
    RETURN QUERY
        SELECT o.shard, o.epoch
        FROM unnest(c_shard, c_epoch) AS c (shard, epoch)
        JOIN shards o ON o.shard = c.shard
        WHERE o.epoch > c.epoch
        ORDER BY o.shard LIMIT 1;
    IF FOUND THEN
        RETURN;
    END IF;
    INSERT INTO shards AS o (shard, epoch)
        SELECT c.shard, max(c.epoch) FROM unnest(c_shard, c_epoch) AS c (shard, epoch)
        GROUP BY c.shard
    ON CONFLICT (shard) DO UPDATE SET epoch = excluded.epoch WHERE o.epoch < excluded.epoch;
END $$;

-- Appends a group of batches. Each batch (b_…) has one conversation and its rows of events (e_…).
-- It may have late keys (k_…) and a summary (s_…). e_batch, k_batch and s_batch contain the number
-- of the batch, from 1. log_entries becomes the group's row in the commit log.
--
-- Either all batches are appended and no rows are returned, or nothing is appended and each refused
-- batch is returned, with the epoch of its shard and the head of its conversation. A batch is
-- refused if that epoch is higher, if that head differs, or if the caller has found a key conflict.
-- It is also refused if a late key is already stored; duplicate_of is then the seq of that message.
--
-- Planning would cost more than executing, so the plans are made once. They must use the indexes
-- even if the tables are still small then.
CREATE FUNCTION append_group(
    locked_shards smallint[],
    b_shard smallint[], b_epoch bigint[], b_conversation uuid[], b_head bigint[],
    b_key_conflict boolean[],
    e_batch integer[], e_first bigint[], e_last bigint[], e_public boolean[],
    e_key_hashes bytea[], e_records bytea[],
    k_batch integer[], k_hash bytea[], k_seq bigint[],
    s_batch integer[], s_site text[], s_visitor uuid[], s_phase smallint[],
    s_agent uuid[], s_last_agent uuid[], s_updated bigint[], s_summary bytea[],
    s_timer bigint[],
    log_entries bytea
) RETURNS TABLE (batch integer, owner_epoch bigint, head bigint, duplicate_of bigint)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    track_count CONSTANT smallint := 32;
    own_track smallint := 0;
BEGIN
    PERFORM pg_advisory_xact_lock_shared(17491, s) FROM unnest(locked_shards) s;

    RETURN QUERY
        SELECT b.n::integer, stored.epoch, stored.head, NULL::bigint
        FROM unnest(b_shard, b_epoch, b_conversation, b_head, b_key_conflict)
            WITH ORDINALITY AS b (shard, epoch, id, head, key_conflict, n),
        LATERAL (
            SELECT coalesce((SELECT o.epoch FROM shards o WHERE o.shard = b.shard), 0) AS epoch,
                -- Without a lower bound, the scan checks all of the chat's entries on an index page.
                coalesce((SELECT e.seq FROM events e
                    WHERE e.shard = b.shard AND e.conversation = b.id AND e.first_seq > b.head - 16
                    ORDER BY e.first_seq DESC LIMIT 1
                ), (SELECT e.seq FROM events e
                    WHERE e.shard = b.shard AND e.conversation = b.id AND b.head > 16
                    ORDER BY e.first_seq DESC LIMIT 1), 0) AS head
            OFFSET 0
        ) stored
        WHERE stored.epoch > b.epoch OR stored.head <> b.head OR b.key_conflict;
    IF FOUND THEN
        RETURN;
    END IF;

    IF cardinality(k_batch) > 0 THEN
        -- Duplicates are rare, so they are looked up only after the insert has failed.
        BEGIN
            INSERT INTO late_keys (shard, conversation, key_hash, seq)
            SELECT b_shard[k.batch], b_conversation[k.batch], k.key_hash, k.seq
            FROM unnest(k_batch, k_hash, k_seq) AS k (batch, key_hash, seq);
        EXCEPTION WHEN unique_violation THEN
            RETURN QUERY
                SELECT DISTINCT ON (k.batch) k.batch, b_epoch[k.batch], b_head[k.batch], stored.seq
                FROM unnest(k_batch, k_hash, k_seq) AS k (batch, key_hash, seq),
                LATERAL (
                    SELECT l.seq FROM late_keys l
                    WHERE l.shard = b_shard[k.batch] AND l.conversation = b_conversation[k.batch]
                        AND l.key_hash = k.key_hash
                    LIMIT 1
                ) stored
                ORDER BY k.batch, k.seq;
            IF FOUND THEN
                RETURN;
            END IF;
            RAISE;
        END;
    END IF;

    INSERT INTO events (shard, conversation, first_seq, seq, has_public_record, key_hashes, records)
    SELECT b_shard[e.batch], b_conversation[e.batch],
        e.first_seq, e.seq, e.has_public_record, e.key_hashes, e.records
    FROM unnest(e_batch, e_first, e_last, e_public, e_key_hashes, e_records)
        AS e (batch, first_seq, seq, has_public_record, key_hashes, records);

    -- ON CONFLICT cannot move a row to the other partition.
    IF 3 <> ANY(s_phase) THEN
        DELETE FROM resolved_conversations WHERE id = ANY(ARRAY(SELECT b_conversation[s.batch]
            FROM unnest(s_batch, s_phase) AS s (batch, phase) WHERE s.phase <> 3));
        INSERT INTO unresolved_conversations (shard, id, site, visitor, phase, agent, last_agent,
            updated_at, summary, timer_at)
        SELECT b_shard[s.batch], b_conversation[s.batch], s.site, s.visitor, s.phase,
            s.agent, s.last_agent, s.updated, s.summary, s.timer
        FROM unnest(s_batch, s_site, s_visitor, s_phase, s_agent, s_last_agent,
            s_updated, s_summary, s_timer)
            AS s (batch, site, visitor, phase, agent, last_agent, updated, summary, timer)
        WHERE s.phase <> 3
        ON CONFLICT (id, shard) DO UPDATE SET
            site = excluded.site, visitor = excluded.visitor,
            phase = excluded.phase, agent = excluded.agent, last_agent = excluded.last_agent,
            updated_at = excluded.updated_at, summary = excluded.summary, timer_at = excluded.timer_at;
    END IF;

    IF 3 = ANY(s_phase) THEN
        DELETE FROM unresolved_conversations WHERE id = ANY(ARRAY(SELECT b_conversation[s.batch]
            FROM unnest(s_batch, s_phase) AS s (batch, phase) WHERE s.phase = 3));
        INSERT INTO resolved_conversations (shard, id, site, visitor, phase, agent, last_agent,
            updated_at, summary, timer_at)
        SELECT b_shard[s.batch], b_conversation[s.batch], s.site, s.visitor, s.phase,
            s.agent, s.last_agent, s.updated, s.summary, s.timer
        FROM unnest(s_batch, s_site, s_visitor, s_phase, s_agent, s_last_agent,
            s_updated, s_summary, s_timer)
            AS s (batch, site, visitor, phase, agent, last_agent, updated, summary, timer)
        WHERE s.phase = 3
        ON CONFLICT (id, shard) DO UPDATE SET
            site = excluded.site, visitor = excluded.visitor,
            phase = excluded.phase, agent = excluded.agent, last_agent = excluded.last_agent,
            updated_at = excluded.updated_at, summary = excluded.summary, timer_at = excluded.timer_at;
    END IF;

    -- The commit holds its track until it has ended, so a track's rows become visible in the order
    -- of their numbers. This lock comes last, so its holder waits for no other and cannot deadlock.
    WHILE NOT pg_try_advisory_xact_lock(17492, own_track) LOOP
        own_track := own_track + 1;
        IF own_track = track_count THEN
            own_track := pg_backend_pid() % track_count;
            PERFORM pg_advisory_xact_lock(17492, own_track);
            EXIT;
        END IF;
    END LOOP;

    -- This statement takes a new snapshot, so it sees the row of the track's previous holder.
    INSERT INTO commit_log (track, number, token, written_at, entries)
    VALUES (own_track,
        coalesce((SELECT l.number FROM commit_log l WHERE l.track = own_track
            ORDER BY l.number DESC LIMIT 1), 0) + 1,
        (random() * 2 ^ 52)::bigint, extract(epoch FROM now())::bigint, log_entries);
END $$;

-- The bytes of uploaded files.

-- The complete files. A row is inserted after the last piece of its file.
CREATE TABLE attachment_files (
    id uuid NOT NULL,
    site text COLLATE "C" NOT NULL,
    size bigint NOT NULL,
    PRIMARY KEY (id, site)
);

-- Each piece is committed when it arrives, so a slow upload keeps no transaction open. The pending
-- row in attachments leads to the pieces of an interrupted upload.
CREATE TABLE attachment_bytes (
    id uuid NOT NULL,
    site text COLLATE "C" NOT NULL,
    piece integer NOT NULL,
    bytes bytea NOT NULL CHECK (octet_length(bytes) > 0),
    PRIMARY KEY (id, site, piece)
);

-- Most uploaded files are already compressed.
ALTER TABLE attachment_bytes ALTER COLUMN bytes SET STORAGE EXTERNAL;

-- ANALYZE copies sample values of columns into the planner's statistics, where they remain after a
-- row is erased. These columns contain messages, names or files, so they are not sampled.
ALTER TABLE conversations ALTER COLUMN summary SET STATISTICS 0;
ALTER TABLE events ALTER COLUMN records SET STATISTICS 0;
ALTER TABLE snapshots ALTER COLUMN payload SET STATISTICS 0;
ALTER TABLE attachment_bytes ALTER COLUMN bytes SET STATISTICS 0;
