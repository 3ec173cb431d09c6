-- The last answer of the virus scanner, and its time.
ALTER TABLE attachments ADD COLUMN verdict text NOT NULL DEFAULT 'waiting';
ALTER TABLE attachments ADD COLUMN scanned_at bigint NOT NULL DEFAULT 0;
