-- The canned replies that agents have saved for themselves.
CREATE TABLE canned_replies (
    site text NOT NULL REFERENCES sites (id),
    account uuid NOT NULL REFERENCES accounts (id) ON DELETE CASCADE,
    id text NOT NULL,
    name text NOT NULL,
    markdown text NOT NULL,
    PRIMARY KEY (site, account, id)
);
