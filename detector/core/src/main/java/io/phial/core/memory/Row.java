package io.phial.core.memory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Comparator;
import java.util.Objects;

/**
 * One version of a fact, or one entry of the history. Immutable.
 *
 * @param stream a random number for each start of a process and each {@link Lane}
 * @param number counts the rows of the stream, from 1. Both together name the row.
 * @param generation of a fact; it changes when the thing is declared anew. 0 in the history
 * @param clock orders the rows; see {@link Replica#clock}
 * @param bornMillis when it was written, in the {@linkplain Replica#runningMillis running time} of
 *     the node that holds this copy
 * @param atMillis when it was written, in Unix time. It is only for people, and decides nothing.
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
   */
  public record Text(String kind, String subject, String state, String details, String author) {
    /** Rejects missing values, since a row may come from another node. */
    public Text {
      // All rows of a kind would otherwise hold their own copies of a few words.
      kind = wellFormed(kind).intern();
      state = wellFormed(state).intern();
      subject = wellFormed(Objects.requireNonNull(subject, "subject"));
      details = wellFormed(Objects.requireNonNull(details, "details"));
      author = wellFormed(Objects.requireNonNull(author, "author"));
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

  /** Returns the lane of its stream. */
  public Lane lane() {
    return Lane.of(stream);
  }

  /** Returns about how much memory it needs. */
  public long bytes() {
    return OVERHEAD_BYTES + text.subject.length() + text.details.length() + text.author.length();
  }

  /** Returns a copy for a node whose running time is this much longer. */
  public Row shifted(long millis) {
    return new Row(stream, number, generation, clock, bornMillis + millis, atMillis, node, text);
  }
}
