-- `settings` are ImportSettings, and `progress` is an ImportProgress, both in JSON.
-- `tokens` is encrypted, and NULL once the job has ended.
CREATE TABLE import_jobs (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    started_at bigint NOT NULL,
    progress text NOT NULL,
    tokens bytea,
    settings text NOT NULL,
    PRIMARY KEY (site, id)
);

-- `record` is the old desk's id. A problem names fields, and never their values.
CREATE TABLE import_report_lines (
    site text NOT NULL REFERENCES sites (id),
    job uuid NOT NULL,
    kind text NOT NULL,
    record text NOT NULL,
    problem text NOT NULL,
    -- The next run tries the record again, so it deletes this line.
    is_rejection boolean NOT NULL,
    PRIMARY KEY (site, job, kind, record, problem)
);
