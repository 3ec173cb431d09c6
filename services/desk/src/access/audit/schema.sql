-- Actions of the staff and of operators, and conversations that have left the desk. Entries are
-- never changed or removed.
CREATE TABLE audit (
    id uuid PRIMARY KEY,
    site text NOT NULL, -- No reference: the entries outlive their site.
    at bigint NOT NULL,
    actor uuid NOT NULL,
    actor_name text NOT NULL,
    actor_role text NOT NULL
        CHECK (actor_role IN ('visitor', 'collaborator', 'restricted_agent', 'agent', 'supervisor', 'administrator')),
    network_address text NOT NULL,
    action text NOT NULL,
    subject text NOT NULL,
    details text NOT NULL
) /*sqlite WITHOUT ROWID*/;

CREATE INDEX audit_of_site ON audit (site, at, id);

/*sqlite
CREATE TRIGGER audit_is_not_changed BEFORE UPDATE ON audit BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;

CREATE TRIGGER audit_is_not_removed BEFORE DELETE ON audit BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;

-- INSERT OR REPLACE removes a row without running the trigger for removals.
CREATE TRIGGER audit_is_not_replaced BEFORE INSERT ON audit
    WHEN EXISTS (SELECT 1 FROM audit WHERE id = NEW.id) BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;
*/

/*postgres
CREATE FUNCTION reject_audit_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'audit log entries cannot be changed or removed';
END $$;

CREATE TRIGGER audit_entries_are_immutable BEFORE UPDATE OR DELETE OR TRUNCATE ON audit
    FOR EACH STATEMENT EXECUTE FUNCTION reject_audit_change();

-- The trigger must also run in sessions that apply replicated changes.
ALTER TABLE audit ENABLE ALWAYS TRIGGER audit_entries_are_immutable;
*/
