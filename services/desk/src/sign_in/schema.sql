-- Links between accounts and identities. An account has at most one identity of each provider.
CREATE TABLE identity_bindings (
    site text NOT NULL,
    issuer text NOT NULL,
    subject text NOT NULL,
    account uuid NOT NULL REFERENCES accounts (id),
    PRIMARY KEY (site, issuer, subject),
    UNIQUE (account, issuer)
);
