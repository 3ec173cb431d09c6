-- The search index. Terms are hashes of words and facts; place is the position of an entry.

CREATE TABLE search_sites (site text PRIMARY KEY);

CREATE TABLE search_entries (
    conversation uuid PRIMARY KEY,
    place bigint NOT NULL,
    site text NOT NULL,
    terms bigint[] NOT NULL
) WITH (toast_tuple_target = 8160);

-- Hashes cannot be compressed, and no plan depends on their statistics.
ALTER TABLE search_entries ALTER terms SET STORAGE EXTERNAL, ALTER terms SET STATISTICS 0;

CREATE INDEX search_entries_in_order ON search_entries (site, place);
-- Every search reads the whole list of pending terms, so it stays short.
CREATE INDEX search_entries_by_terms ON search_entries USING gin (terms)
    WITH (gin_pending_list_limit = 256);

-- The newest entries with all terms of q_all, one of q_readers and one of q_people. An empty list
-- is no condition.
--
-- GIN returns all matches without order, and each costs a read at a random place of the table. So
-- this first reads the newest entries in order, in windows of q_scan. It goes on while matches come
-- often enough to fill the page within max_windows. Otherwise the terms are rare, and GIN is fast.
-- MATERIALIZED keeps the planner from mixing the two plans.
CREATE FUNCTION find_search_matches(
    q_site text, q_all bigint[], q_readers bigint[], q_people bigint[],
    q_from bigint, q_before bigint, q_limit bigint, q_scan integer
) RETURNS TABLE (found_conversation uuid, found_place bigint) LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_custom_plan SET enable_seqscan = off SET jit = off
SET max_parallel_workers_per_gather = 0 SET work_mem = '32MB' AS $$
DECLARE
    max_windows CONSTANT integer := 8;
    found_in_window bigint;
    missing bigint := q_limit;
    unread_before bigint := q_before;
BEGIN
    FOR read_windows IN 1 .. max_windows LOOP
        EXIT WHEN q_scan = 0;
        RETURN QUERY
            SELECT e.conversation, e.place FROM (
                SELECT n.conversation, n.place, n.terms FROM search_entries n
                WHERE n.site = q_site AND n.place >= q_from AND n.place < unread_before
                ORDER BY n.place DESC LIMIT q_scan
            ) e
            WHERE e.terms @> q_all
                AND (cardinality(q_readers) = 0 OR e.terms && q_readers)
                AND (cardinality(q_people) = 0 OR e.terms && q_people)
            ORDER BY e.place DESC LIMIT missing;
        GET DIAGNOSTICS found_in_window = ROW_COUNT;
        missing := missing - found_in_window;
        IF missing = 0 THEN
            RETURN;
        END IF;
        SELECT n.place INTO unread_before FROM search_entries n
        WHERE n.site = q_site AND n.place >= q_from AND n.place < unread_before
        ORDER BY n.place DESC OFFSET q_scan - 1 LIMIT 1;
        IF NOT FOUND THEN
            RETURN;
        END IF;
        EXIT WHEN (q_limit - missing) * max_windows < q_limit * read_windows;
    END LOOP;
    RETURN QUERY
        WITH matching AS MATERIALIZED (
            SELECT e.conversation, e.place, e.site FROM search_entries e
            WHERE e.terms @> q_all
                AND (cardinality(q_readers) = 0 OR e.terms && q_readers)
                AND (cardinality(q_people) = 0 OR e.terms && q_people)
        )
        SELECT m.conversation, m.place FROM matching m
        WHERE m.site = q_site AND m.place >= q_from AND m.place < unread_before
        ORDER BY m.place DESC LIMIT missing;
END $$;
