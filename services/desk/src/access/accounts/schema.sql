-- `profile` is JSON. Tokens of an earlier `generation` are refused.
CREATE TABLE accounts (
    id uuid PRIMARY KEY,
    site text NOT NULL REFERENCES sites (id),
    email text NOT NULL,
    role text NOT NULL
        CHECK (role IN ('collaborator', 'restricted_agent', 'agent', 'supervisor', 'administrator')),
    profile text NOT NULL,
    -- When the queues in `profile` last changed.
    queues_changed_at bigint NOT NULL DEFAULT 0,
    disabled boolean NOT NULL,
    password_hash text NOT NULL,
    generation bigint NOT NULL DEFAULT 0,
    last_sign_in bigint NOT NULL DEFAULT 0,
    -- No new sign-in gets an id up to this one, because a restore may have lost its first holder.
    sign_in_floor bigint NOT NULL DEFAULT 0,
    UNIQUE (site, email)
);

CREATE INDEX accounts_with_email ON accounts (email);

-- Links with which people choose a password. Anybody can request one, so a requested link does not
-- replace the one that the staff has created.
CREATE TABLE password_links (
    account uuid NOT NULL REFERENCES accounts (id),
    site text NOT NULL,
    token_hash bytea NOT NULL UNIQUE,
    purpose text NOT NULL,
    generation bigint NOT NULL,
    expires_at bigint NOT NULL,
    is_requested boolean NOT NULL,
    creator uuid,
    creator_generation bigint,
    PRIMARY KEY (account, is_requested)
);
