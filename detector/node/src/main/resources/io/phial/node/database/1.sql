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

-- The services that this node judges. Jobs are facts.
CREATE TABLE clients (
  id      TEXT PRIMARY KEY,
  verdict TEXT NOT NULL,
  record  BLOB NOT NULL          -- as ClientRecordCodec writes it
) STRICT, WITHOUT ROWID;

-- The last process that wrote facts or history. It has one row.
CREATE TABLE process (
  id         INTEGER PRIMARY KEY CHECK (id = 1),
  node       TEXT NOT NULL,
  started_at INTEGER NOT NULL,   -- Unix milliseconds, like every column named *_at
  seen_at    INTEGER NOT NULL,   -- written at least every 10 s
  clock      INTEGER NOT NULL,   -- a hybrid logical clock that orders the rows
  running_ms INTEGER NOT NULL    -- for how long nodes have run with this disk
) STRICT;

-- What every node keeps: expectations, jobs, ping secrets, mutes, alerts, and their removals.
-- The class Row explains the columns.
CREATE TABLE facts (
  stream     INTEGER NOT NULL,
  number     INTEGER NOT NULL,
  generation INTEGER NOT NULL,
  clock      INTEGER NOT NULL,
  born_ms    INTEGER NOT NULL,   -- running_ms when it was written
  written_at INTEGER NOT NULL,
  node       TEXT NOT NULL,
  kind       TEXT NOT NULL,
  subject    TEXT NOT NULL,
  state      TEXT NOT NULL,
  details    TEXT NOT NULL,      -- JSON
  author     TEXT NOT NULL,
  PRIMARY KEY (kind, subject)
) STRICT;

-- What has happened, on every node. A row never changes.
CREATE TABLE history (
  stream      INTEGER NOT NULL,
  number      INTEGER NOT NULL,
  is_verdict  INTEGER NOT NULL,
  clock       INTEGER NOT NULL,
  born_ms     INTEGER NOT NULL,
  happened_at INTEGER NOT NULL,
  node        TEXT NOT NULL,
  kind        TEXT NOT NULL,
  subject     TEXT NOT NULL,
  state       TEXT NOT NULL,
  details     TEXT NOT NULL,
  author      TEXT NOT NULL,
  PRIMARY KEY (stream, number)
) STRICT;
CREATE INDEX history_by_subject ON history (kind, subject, happened_at, clock, state);
CREATE INDEX history_by_time ON history (kind, happened_at, subject);
CREATE INDEX history_by_age ON history (is_verdict, born_ms);

-- How far the history has been pruned.
CREATE TABLE pruned (
  is_verdict INTEGER PRIMARY KEY,
  until_at   INTEGER NOT NULL    -- the latest happened_at of a row that was deleted
) STRICT;

-- The facts and history that this disk has had, including what was replaced or pruned since.
CREATE TABLE spans (
  is_expired INTEGER NOT NULL,   -- 1: the removals among these rows have been dropped
  stream     INTEGER NOT NULL,
  first      INTEGER NOT NULL,
  last       INTEGER NOT NULL,
  PRIMARY KEY (is_expired, stream, first)
) STRICT, WITHOUT ROWID;
