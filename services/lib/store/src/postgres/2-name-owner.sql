-- The row of shard 0 names the presence group that owns this database. The id lives in this table
-- because backups leave it out, so a restored database belongs to nobody.
ALTER TABLE shards ADD COLUMN presence_group uuid;

-- Each new session calls this. The lock makes it wait for a takeover that is under way.
CREATE FUNCTION read_presence_group() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared(17493, 0);
    RETURN coalesce((SELECT presence_group::text FROM shards WHERE shard = 0), '');
END $$;
