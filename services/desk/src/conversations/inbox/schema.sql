-- Saved views. A shared one has no account. `query` is the JSON of a ListConversationsRequest.
CREATE TABLE saved_views (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    account uuid REFERENCES accounts (id) ON DELETE CASCADE,
    name text NOT NULL,
    query text NOT NULL,
    PRIMARY KEY (site, id)
);

CREATE INDEX saved_views_of_account ON saved_views (site, account);

-- `InboxPush` carries them to the workspaces, which then load the feature's data again.
CREATE TABLE feature_revisions (
    site text NOT NULL,
    feature text NOT NULL,
    revision bigint NOT NULL,
    PRIMARY KEY (site, feature)
);
