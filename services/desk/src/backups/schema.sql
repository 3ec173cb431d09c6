-- `status` is a BackupStatus as JSON, or `null` while backups are off.
CREATE TABLE backup_status (
    id bigint PRIMARY KEY CHECK (id = 1),
    status text NOT NULL
);
