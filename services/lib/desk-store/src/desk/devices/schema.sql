-- The phones that get the pushes of a site's app. The padding and the last lines keep the databases
-- from copying a token.
CREATE TABLE customer_devices (
    site text NOT NULL REFERENCES sites (id),
    token_hash bytea NOT NULL,
    visitor uuid NOT NULL,
    platform text NOT NULL,
    registered_at bigint NOT NULL,
    -- The last badge that the service has accepted. NULL while it is unknown what the phone shows.
    badge bigint,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    token text NOT NULL,
    language text NOT NULL,
    PRIMARY KEY (site, token_hash)
);

CREATE INDEX customer_devices_of_visitor ON customer_devices (site, visitor);
CREATE INDEX customer_devices_by_time ON customer_devices (site, registered_at);
/*postgres ALTER TABLE customer_devices ALTER COLUMN token SET STATISTICS 0;*/

-- The registrations that have ended lately, so that the erasure log learns of them.
CREATE TABLE ended_registrations (
    site text NOT NULL REFERENCES sites (id),
    -- Empty for all devices of the site.
    token_hash bytea NOT NULL,
    registered_from bigint NOT NULL,
    registered_until bigint NOT NULL,
    ended_at bigint NOT NULL,
    PRIMARY KEY (site, ended_at, token_hash, registered_from)
);
