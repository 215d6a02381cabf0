-- A released migration never changes. The next change of the schema is 2.sql.

-- This node. It has one row.
CREATE TABLE self (
  id           INTEGER PRIMARY KEY CHECK (id = 1),
  incarnation  INTEGER NOT NULL, -- the highest that it has used in gossip
  era          TEXT NOT NULL,    -- names the run of the cluster that `clients` comes from
  format_level INTEGER NOT NULL  -- the highest that the cluster has had
) STRICT;

-- The nodes that gossip has listed, including this one.
CREATE TABLE nodes (
  id          TEXT PRIMARY KEY,
  state       TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  info        BLOB NOT NULL      -- its addresses, as NodeInfoCodec writes them
) STRICT;

-- The clients that this node judges.
CREATE TABLE clients (
  id      TEXT PRIMARY KEY,
  is_job  INTEGER NOT NULL,
  verdict TEXT NOT NULL,
  record  BLOB NOT NULL          -- as ClientRecordCodec writes it
) STRICT, WITHOUT ROWID;

-- What every node keeps: expectations, mutes and their removals, and the alerts.
CREATE TABLE facts (
  kind TEXT NOT NULL,
  id   TEXT NOT NULL,
  json TEXT NOT NULL,
  PRIMARY KEY (kind, id)
) STRICT;
