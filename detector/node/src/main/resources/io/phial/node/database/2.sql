-- ServicesTable moves the rows of `clients` into `services`, in the same transaction.
-- `clients` then stays empty, and `self.era` is no longer used.

-- The winning state of every service in the cluster, and its last reported failure.
-- The class Row explains the columns.
CREATE TABLE services (
  slot       INTEGER NOT NULL,
  id         TEXT NOT NULL,
  is_failure INTEGER NOT NULL,
  generation INTEGER NOT NULL,   -- the version, as in the class ServiceState
  clock      INTEGER NOT NULL,
  stream     INTEGER NOT NULL,
  number     INTEGER NOT NULL,
  born_ms    INTEGER NOT NULL,
  record     BLOB,               -- as ClientRecordCodec writes it; null for a removal
  PRIMARY KEY (slot, id, is_failure)
) STRICT, WITHOUT ROWID;
CREATE INDEX services_by_name ON services (stream, number);
CREATE INDEX removed_services ON services (stream, number, born_ms) WHERE record IS NULL;

-- The last beats of the services in the slots that this node has owned.
CREATE TABLE timings (
  slot    INTEGER PRIMARY KEY,
  timings BLOB NOT NULL          -- as the class ServiceTiming writes them
) STRICT;

-- How far the history of single tenants has been pruned, beyond what `pruned` says of all.
CREATE TABLE pruned_tenants (
  tenant   TEXT PRIMARY KEY,
  until_at INTEGER NOT NULL
) STRICT;

-- Nodes of 0.2.0 cannot run beside later ones, so no operator raises this level.
UPDATE self SET format_level = 3 WHERE format_level = 2;
