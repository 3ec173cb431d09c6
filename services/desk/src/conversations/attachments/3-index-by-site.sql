CREATE INDEX attachments_of_site ON attachments (site, created_at);
