CREATE INDEX unmarked_sites ON sites (id) WHERE marked_version <> version;
