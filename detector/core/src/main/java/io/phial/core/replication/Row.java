package io.phial.core.replication;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * One version of a fact, or one entry of the history. Immutable.
 *
 * @param stream a random number for each start of a process and each {@link ReplicationLane}
 * @param number counts the rows of the stream, from 1. Both together name the row.
 * @param generation of a fact; it changes when the thing is declared anew. For the state of a
 *     service it is the version, and in the rest of the history 0.
 * @param clock orders the rows; see {@link Replica#clock}
 * @param bornMillis when it was written, in the {@linkplain Replica#runningMillis running time} of
 *     the node that holds this copy
 * @param atMillis when it was written, in Unix time. It does not order the rows.
 * @param node the one that wrote it
 * @param text what it says
 */
public record Row(
    long stream,
    long number,
    long generation,
    long clock,
    long bornMillis,
    long atMillis,
    String node,
    Text text) {
  /** The state of a fact that was removed. The row stays, so that no old copy can undo that. */
  public static final String REMOVED = "removed";

  /** The kind of a row that carries only the state of a service, and is no history. */
  public static final String SERVICE = "service";

  /** Likewise, for the failure that a service has reported. It is merged apart from the state. */
  public static final String SERVICE_FAILURE = "service-failure";

  /** The heap that a row and its entries in the tables need, apart from its texts. */
  private static final long OVERHEAD_BYTES = 350;

  private static final Comparator<Row> PRECEDENCE =
      Comparator.comparingLong(Row::generation)
          .thenComparing(Row::isRemoval)
          .thenComparingLong(Row::clock)
          .thenComparingLong(Row::stream)
          .thenComparingLong(Row::number);

  /**
   * What a row says. Any text may be empty.
   *
   * @param kind a word such as {@code mute}; nodes also keep the kinds that they do not know
   * @param subject what it is about, usually a client's id. With the kind, it names a fact.
   * @param state one word, such as a verdict
   * @param details a JSON object
   * @param author the operator or caller who caused it
   * @param record of a service, in Base64, if the row also carries its state
   */
  public record Text(
      String kind, String subject, String state, String details, String author, String record) {
    /** Rejects missing values, since a row may come from another node. */
    public Text {
      // All rows of a kind would otherwise hold their own copies of a few words.
      kind = wellFormed(kind).intern();
      state = wellFormed(state).intern();
      subject = wellFormed(Objects.requireNonNull(subject, "subject"));
      details = wellFormed(Objects.requireNonNull(details, "details"));
      author = wellFormed(Objects.requireNonNull(author, "author"));
      // The backups of 0.2.0 have none.
      record = Objects.requireNonNullElse(record, "");
    }

    /** Creates a text without the state of a service. */
    public Text(String kind, String subject, String state, String details, String author) {
      this(kind, subject, state, details, author, "");
    }

    /** Returns a copy with the record of a service. */
    public Text withRecord(String value) {
      return new Text(kind, subject, state, details, author, value);
    }

    /** Returns about how much memory its row needs. */
    public long bytes() {
      return OVERHEAD_BYTES
          + subject.length()
          + details.length()
          + author.length()
          + record.length();
    }

    /** UTF-8 cannot hold half a surrogate pair, so the disk would have another text. */
    private static String wellFormed(String text) {
      for (int i = 0; i < text.length(); i++) {
        if (Character.isSurrogate(text.charAt(i))) {
          return new String(text.getBytes(UTF_8), UTF_8);
        }
      }
      return text;
    }

    /** Creates a text that Phial itself has caused. */
    public Text(String kind, String subject, String state, String details) {
      this(kind, subject, state, details, "");
    }
  }

  /** Rejects missing values, since a row may come from another node. */
  public Row {
    node = node.intern();
    Objects.requireNonNull(text, "text");
  }

  /**
   * Returns the one of two versions of a fact that counts. This is the only rule for copies that
   * differ: after a write, after a partition, and when a node brings its disk. It takes the maximum
   * of a total order, so it is commutative, associative and idempotent.
   *
   * <p>A later generation wins. Within one, a removal beats any edit, and otherwise the later edit
   * wins.
   */
  public static Row merge(Row one, Row other) {
    return PRECEDENCE.compare(one, other) >= 0 ? one : other;
  }

  /** Returns whether this row removes a fact. */
  public boolean isRemoval() {
    return text.state.equals(REMOVED);
  }

  /** Returns whether it carries the state or the failure of a service. */
  public boolean hasServiceState() {
    return lane() == ReplicationLane.VERDICTS && generation != 0;
  }

  /** Returns what the versions of a service's state have in common, or those of its failure. */
  public List<String> serviceKey() {
    return List.of(text.kind.equals(SERVICE_FAILURE) ? SERVICE_FAILURE : SERVICE, text.subject);
  }

  /** Returns whether the history keeps it. */
  public boolean belongsInHistory() {
    return lane() != ReplicationLane.FACTS
        && !text.kind.equals(SERVICE)
        && !text.kind.equals(SERVICE_FAILURE);
  }

  /** Returns a copy that carries this state of a service. */
  public Row withState(long version, String record) {
    return new Row(
        stream, number, version, clock, bornMillis, atMillis, node, text.withRecord(record));
  }

  /** Returns the lane of its stream. */
  public ReplicationLane lane() {
    return ReplicationLane.of(stream);
  }

  /** Returns about how much memory it needs. */
  public long bytes() {
    return text.bytes();
  }

  /** Returns a copy for a node whose running time is this much longer. */
  public Row shifted(long millis) {
    return new Row(stream, number, generation, clock, bornMillis + millis, atMillis, node, text);
  }
}
