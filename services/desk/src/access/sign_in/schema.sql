-- Links between accounts and identities. An account has at most one identity of each provider.
CREATE TABLE identity_bindings (
    site text NOT NULL,
    issuer text NOT NULL,
    subject text NOT NULL,
    account uuid NOT NULL REFERENCES accounts (id),
    PRIMARY KEY (site, issuer, subject),
    UNIQUE (account, issuer)
);

-- Open sign-ins. `id` comes from `accounts.last_sign_in`. A sign-in ends when its row is deleted.
CREATE TABLE sign_ins (
    site text NOT NULL,
    account uuid NOT NULL REFERENCES accounts (id),
    id bigint NOT NULL,
    generation bigint NOT NULL,
    with_provider boolean NOT NULL,
    started_at bigint NOT NULL,
    expires_at bigint NOT NULL,
    network_address text NOT NULL,
    user_agent text NOT NULL,
    PRIMARY KEY (account, id)
);

CREATE INDEX sign_ins_by_expiry ON sign_ins (site, expires_at);

-- `secret` is encrypted, and `state` is JSON. The first correct code enables a second factor.
CREATE TABLE two_factors (
    account uuid PRIMARY KEY REFERENCES accounts (id),
    site text NOT NULL,
    secret bytea NOT NULL,
    enabled boolean NOT NULL,
    state text NOT NULL,
    revision bigint NOT NULL
);
