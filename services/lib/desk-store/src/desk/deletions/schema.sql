-- The marks of conversations whose rows are deleted. They reject late writes and repeated imports.
CREATE TABLE deleted_conversations (
    conversation uuid PRIMARY KEY,
    deleted_at bigint NOT NULL
) /*sqlite WITHOUT ROWID*/;
