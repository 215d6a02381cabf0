package io.phial.node.store;

import io.phial.Verdict;
import io.phial.common.MalformedFrameException;
import io.phial.common.WirePrimitives;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.ClientRecordCodec;
import io.phial.core.spec.ClientSpec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Some encoded records, at most one for each client. Not thread-safe.
 *
 * <p>Layout, for each: the time at which it expires, or 0 for never, as a varint; its length as a
 * varint; the record. Times are Hazelcast's cluster time, which all members share.
 */
final class RecordChunk {
  private static final int HEADER_BYTES_MAX = 16;

  /** A removal is a record that has expired long ago. */
  private static final long REMOVED_MILLIS = 1;

  private record Entry(long expiryMillis, ByteBuffer record) {
    ClientRecord decode() {
      byte[] bytes = new byte[record.remaining()];
      record.duplicate().get(bytes);
      return SharedValueDecoder.decode(bytes);
    }

    long version() {
      try {
        ClientRecord decoded = decode();
        return Math.max(decoded.lastSeenEpochMillis(), decoded.statedEpochMillis());
      } catch (IllegalArgumentException e) {
        return Long.MIN_VALUE;
      }
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /** False if it lacks a part of its group, because this node has no key for that. */
  boolean isWhole = true;

  /** Throws {@link IllegalArgumentException} if the record cannot be encoded. */
  void put(ClientRecord record, long expiryMillis) {
    var bytes = ByteBuffer.wrap(ClientRecordCodec.encode(record));
    entries.put(record.spec().id(), new Entry(expiryMillis, bytes));
  }

  void remove(String id) {
    put(new ClientRecord(ClientSpec.of(id), "", Verdict.LEFT, 0, new byte[0]), REMOVED_MILLIS);
  }

  /** Adds the wanted clients of a later chunk. */
  void add(byte[] encoded, Predicate<String> isWanted) throws MalformedFrameException {
    for (ByteBuffer in = ByteBuffer.wrap(encoded); in.hasRemaining(); ) {
      long expiryMillis = WirePrimitives.readNumber(in, Long.MAX_VALUE);
      ByteBuffer record = WirePrimitives.readSlice(in);
      String id = ClientRecordCodec.idOf(record);
      if (isWanted.test(id)) {
        entries.put(id, new Entry(expiryMillis, record));
      }
    }
  }

  /** Adds the records from the other side of a partition. The later beat or statement wins. */
  void merge(RecordChunk other) {
    other.entries.forEach(
        (id, offered) ->
            entries.merge(id, offered, (held, it) -> it.version() > held.version() ? it : held));
  }

  /** Drops the removals, and the records that have expired. */
  RecordChunk expire(long nowMillis) {
    entries.values().removeIf(it -> it.expiryMillis != 0 && it.expiryMillis <= nowMillis);
    return this;
  }

  /** Returns the records, and reports each one that it cannot read. */
  List<ClientRecord> records(Runnable onMalformed) {
    List<ClientRecord> records = new ArrayList<>();
    for (Entry entry : entries.values()) {
      try {
        records.add(entry.decode());
      } catch (IllegalArgumentException e) {
        onMalformed.run();
      }
    }
    return records;
  }

  byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(
            entries.values().stream()
                .mapToInt(it -> HEADER_BYTES_MAX + it.record.remaining())
                .sum());
    for (Entry entry : entries.values()) {
      WirePrimitives.writeNumber(entry.expiryMillis, out);
      WirePrimitives.writeNumber(entry.record.remaining(), out);
      out.put(entry.record.duplicate());
    }
    return Arrays.copyOf(out.array(), out.position());
  }
}
