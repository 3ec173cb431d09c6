-- Only the run with the id `claim` may write for a task. It keeps moving `due_at`, so that another
-- desk takes over when it dies. `name` tells the feature which of its rows the task is about.
-- `site` has no foreign key, because the task that deletes a site must outlast it.
CREATE TABLE queued_tasks (
    kind text NOT NULL,
    site text NOT NULL,
    name text NOT NULL,
    outlasts_site boolean NOT NULL,
    due_at bigint NOT NULL,
    claim uuid,
    -- The failed runs in a row.
    failures bigint NOT NULL DEFAULT 0,
    -- It stays until the next run begins.
    last_error text,
    PRIMARY KEY (kind, site, name)
);
