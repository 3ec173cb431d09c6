-- The person of the operator's platform to whom an account belongs.
CREATE TABLE platform_accounts (
    account uuid PRIMARY KEY REFERENCES accounts (id),
    site text NOT NULL,
    platform_id text NOT NULL,
    UNIQUE (platform_id, site)
);

-- A link ends when its account gets another token generation. `used_by` names the one attempt that
-- has used it, so that this attempt can be repeated.
CREATE TABLE sign_in_links (
    token_hash bytea PRIMARY KEY,
    site text NOT NULL,
    account uuid NOT NULL REFERENCES accounts (id),
    generation bigint NOT NULL,
    expires_at bigint NOT NULL,
    used_by bytea
);

CREATE INDEX sign_in_links_by_expiry ON sign_in_links (expires_at);
CREATE INDEX platform_accounts_of_site ON platform_accounts (site);
