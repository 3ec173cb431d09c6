-- `details` is a CustomerRecord. The padding lets SQLite erase it without a trace: see
-- DeskDatabase::erase_rows. Retention counts from `active_at`.
CREATE TABLE customers (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    version bigint NOT NULL,
    active_at bigint NOT NULL,
    is_being_erased boolean NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    details text NOT NULL,
    PRIMARY KEY (site, id)
);

CREATE INDEX customers_by_activity ON customers (active_at, site);
CREATE INDEX customers_being_erased ON customers (id) WHERE is_being_erased;

-- ANALYZE would copy details into the planner's statistics, where they outlast an erasure.
/*postgres ALTER TABLE customers ALTER COLUMN details SET STATISTICS 0;*/

-- The primary key gives each visitor, external id and proven address at most one customer.
-- With `site` first, PostgreSQL would read all rows of a site that its statistics take for small.
CREATE TABLE customer_visitors (
    site text NOT NULL,
    visitor uuid NOT NULL,
    customer uuid NOT NULL,
    PRIMARY KEY (visitor, site)
) /*sqlite WITHOUT ROWID*/;

-- Hashes of the words that find a customer.
CREATE TABLE customer_terms (
    site text NOT NULL,
    term bigint NOT NULL,
    customer uuid NOT NULL,
    PRIMARY KEY (term, site, customer)
) /*sqlite WITHOUT ROWID*/;

-- A courier may still hold an earlier summary of these. No record may learn from it.
CREATE TABLE conversations_of_erased_customers (
    site text NOT NULL,
    conversation uuid PRIMARY KEY
) /*sqlite WITHOUT ROWID*/;

-- The former owners of addresses. Their number decides the current owner's id. `address` is a hash.
CREATE TABLE released_addresses (
    site text NOT NULL,
    address uuid NOT NULL,
    visitor uuid NOT NULL,
    released_at bigint NOT NULL,
    PRIMARY KEY (address, site, visitor)
) /*sqlite WITHOUT ROWID*/;

-- The `company_keys` of each visitor's record. The lowest `place` that a company has decides.
CREATE TABLE member_keys (
    site text NOT NULL,
    visitor uuid NOT NULL,
    place bigint NOT NULL,
    digest uuid NOT NULL,
    customer uuid NOT NULL,
    PRIMARY KEY (visitor, site, place)
) /*sqlite WITHOUT ROWID*/;

CREATE INDEX member_keys_by_digest ON member_keys (digest, site, customer);
