package io.phial.node.disk;

import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.ClientRecordCodec;
import io.phial.core.saved.MalformedRecordException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The table {@code clients}. It keeps the last change of each client until the disk has it, and
 * repeats a write that fails. Changes that arrive during a write share the next sync (group
 * commit). Thread-safe; no method blocks.
 */
public final class SavedClients {
  private static final String SUBJECT = "clients";

  /** A change that nobody waits for gathers others for this long, because each sync costs. */
  private static final long GATHER_MILLIS = 1_000;

  private static final long RETRY_MILLIS = 500;

  /** An urgent change waits for at most one transaction of this many others. */
  private static final int BATCH_ROWS = 4_096;

  private static final int WAITING_MAX = 1 << 16;

  private record Row(String verdict, byte[] record) {}

  private static final Row DELETED = new Row("", new byte[0]);

  private final Vertx vertx;
  private final Database database;
  private final int rowsMax;

  // A client is in at most one of these. Neighbours by id share a page, so they go together.
  private final Map<String, Row> urgent = new HashMap<>();
  private final TreeMap<String, Row> others = new TreeMap<>();

  private Promise<Void> urgentWritten = Promise.promise();
  private Promise<Void> allWritten = Promise.promise();
  private int waiting;
  private boolean isWriting;
  private boolean isGathering;

  /** Takes the most clients that this node can list. */
  public SavedClients(Vertx vertx, Database database, int rowsMax) {
    this.vertx = vertx;
    this.database = database;
    this.rowsMax = rowsMax;
  }

  /** Writes a record within about a second. */
  public void put(ClientRecord record) {
    if (database.isOnDisk()) {
      try {
        queue(record.spec().id(), encode(record));
      } catch (RuntimeException e) {
        onUnwritable(record, e);
      }
    }
  }

  /** Deletes a client's record within about a second. */
  public void delete(String id) {
    if (database.isOnDisk()) {
      queue(id, DELETED);
    }
  }

  /** Writes a record first. Completes when the disk has it, and fails if it never will. */
  public Future<Void> putNow(ClientRecord record) {
    if (!database.isOnDisk()) {
      return Future.succeededFuture();
    }
    try {
      return queueFirst(record.spec().id(), encode(record));
    } catch (RuntimeException e) {
      onUnwritable(record, e);
      return Future.failedFuture(e);
    }
  }

  private static Row encode(ClientRecord record) {
    return new Row(record.verdict().name(), ClientRecordCodec.encode(record));
  }

  /** One subject for all, so that the problems stay bounded. The log names the first client. */
  private void onUnwritable(ClientRecord record, RuntimeException e) {
    database.onFailure(
        "records of some clients", new IllegalArgumentException(record.spec().id() + ": " + e));
  }

  private synchronized void queue(String id, Row row) {
    if (urgent.replace(id, row) == null && hasRoomFor(id)) {
      others.put(id, row);
    }
    if (!isWriting && !isGathering) {
      isGathering = true;
      vertx.setTimer(GATHER_MILLIS, timer -> onGathered());
    }
  }

  private synchronized void onGathered() {
    isGathering = false;
    write();
  }

  private synchronized Future<Void> queueFirst(String id, Row row) {
    if (!hasRoomFor(id)) {
      return Future.failedFuture("the disk is behind");
    }
    others.remove(id);
    urgent.put(id, row);
    Future<Void> written = urgentWritten.future();
    boolean mayWait = waiting < WAITING_MAX;
    waiting += mayWait ? 1 : 0;
    write();
    return mayWait ? written : Future.failedFuture("the disk is behind");
  }

  /** Only a disk that fails for long, while clients come and go, leaves no room. */
  private boolean hasRoomFor(String id) {
    boolean hasRoom =
        urgent.size() + others.size() < 2L * rowsMax
            || urgent.containsKey(id)
            || others.containsKey(id);
    if (!hasRoom) {
      database.onFailure(SUBJECT, new IllegalStateException("too many changes are waiting"));
    }
    return hasRoom;
  }

  /** Writes all changes now. Completes when none is left, however long that takes. */
  public synchronized Future<Void> flush() {
    if (!isWriting && urgent.isEmpty() && others.isEmpty()) {
      return Future.succeededFuture();
    }
    Future<Void> written = allWritten.future();
    write();
    return written;
  }

  private synchronized void write() {
    if (isWriting || (urgent.isEmpty() && others.isEmpty())) {
      return;
    }
    isWriting = true;
    Map<String, Row> batch = new TreeMap<>(urgent);
    urgent.clear();
    for (int i = 0; i < BATCH_ROWS && !others.isEmpty(); i++) {
      Map.Entry<String, Row> first = others.pollFirstEntry();
      batch.put(first.getKey(), first.getValue());
    }
    Promise<Void> written = urgentWritten;
    urgentWritten = Promise.promise();
    waiting = 0;
    writeUntilDone(batch, written);
  }

  private void writeUntilDone(Map<String, Row> batch, Promise<Void> written) {
    database
        .write(SUBJECT, connection -> apply(connection, batch))
        .onSuccess(done -> onWritten(written))
        .onFailure(e -> vertx.setTimer(RETRY_MILLIS, timer -> writeUntilDone(batch, written)));
  }

  private void onWritten(Promise<Void> written) {
    Promise<Void> drained = Promise.promise();
    synchronized (this) {
      isWriting = false;
      if (urgent.isEmpty() && others.isEmpty()) {
        drained = allWritten;
        allWritten = Promise.promise();
      }
      write();
    }
    written.complete();
    drained.complete();
  }

  private static int apply(Connection connection, Map<String, Row> batch) throws SQLException {
    try (PreparedStatement put =
            connection.prepareStatement("REPLACE INTO clients VALUES (?, ?, ?)");
        PreparedStatement delete =
            connection.prepareStatement("DELETE FROM clients WHERE id = ?")) {
      for (Map.Entry<String, Row> entry : batch.entrySet()) {
        Row row = entry.getValue();
        if (row.record.length == 0) {
          delete.setString(1, entry.getKey());
          delete.executeUpdate();
        } else {
          put.setString(1, entry.getKey());
          put.setString(2, row.verdict);
          put.setBytes(3, row.record);
          put.executeUpdate();
        }
      }
    }
    return batch.size();
  }

  /** Returns the next ids that the disk has after one, in their order. */
  public Future<List<String>> idsAfter(String id, int countMax) {
    return database.read(
        connection -> {
          List<String> ids = new ArrayList<>();
          try (PreparedStatement query =
              connection.prepareStatement(
                  "SELECT id FROM clients WHERE id > ? ORDER BY id LIMIT ?")) {
            query.setString(1, id);
            query.setInt(2, countMax);
            try (ResultSet rows = query.executeQuery()) {
              while (rows.next()) {
                ids.add(rows.getString(1));
              }
            }
          }
          return ids;
        },
        List.of());
  }

  /** Reads the wanted records. Those that are unreadable or do not fit are shown as lost. */
  public Future<List<ClientRecord>> read(Predicate<ClientRecord> isWanted) {
    return database.read(connection -> select(connection, isWanted), List.of());
  }

  private List<ClientRecord> select(Connection connection, Predicate<ClientRecord> isWanted)
      throws SQLException {
    List<ClientRecord> records = new ArrayList<>();
    int unreadable = 0;
    int surplus = 0;
    try (Statement query = connection.createStatement();
        ResultSet rows = query.executeQuery("SELECT record FROM clients")) {
      while (rows.next()) {
        try {
          ClientRecord record = ClientRecordCodec.decode(rows.getBytes(1));
          if (isWanted.test(record) && records.size() < rowsMax) {
            records.add(record);
          } else if (isWanted.test(record)) {
            surplus++;
          }
        } catch (MalformedRecordException e) {
          unreadable++;
        }
      }
    }
    if (unreadable > 0) {
      database.onLoss("some of its clients are unreadable", unreadable);
    }
    if (surplus > 0) {
      database.onLoss("clients.max and the heap leave room for " + rowsMax + " records", surplus);
    }
    return records;
  }
}
