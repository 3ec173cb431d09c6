-- `id` is a hash of the caller, the method and the request id. `content` is a hash of the request.
-- `seed` has the random bytes of the first call.
CREATE TABLE request_ids (
    site text NOT NULL REFERENCES sites (id),
    id bytea NOT NULL,
    content bytea NOT NULL,
    seed bytea NOT NULL,
    used_at bigint NOT NULL,
    PRIMARY KEY (site, id)
);
CREATE INDEX request_ids_by_time ON request_ids (site, used_at);
