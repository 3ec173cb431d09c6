-- `id` is a hash of the other system's id. Taking a conversation back empties `source`, and sets
-- `conversation` to the id for the next import.
CREATE TABLE imported_conversations (
    id uuid PRIMARY KEY,
    site text NOT NULL REFERENCES sites (id),
    source text NOT NULL,
    conversation uuid NOT NULL
) /*sqlite WITHOUT ROWID*/;

CREATE INDEX imported_ids_by_conversation ON imported_conversations (conversation);

-- No import brings these back.
CREATE TABLE erased_visitors (
    visitor uuid NOT NULL,
    site text NOT NULL,
    PRIMARY KEY (visitor, site)
) /*sqlite WITHOUT ROWID*/;
