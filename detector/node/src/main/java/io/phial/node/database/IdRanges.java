package io.phial.node.database;

import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.List;

/** A set of ids, as ranges that an index can search. Immutable. */
public record IdRanges(List<IdRanges.Range> ranges) {
  /** Every id, and the empty text. */
  public static final IdRanges ALL = ofPrefixes(List.of("*"));

  /** One id, or all that start with a text. */
  public record Range(String first, boolean isOne) {
    /** No id contains the last code point. */
    String last() {
      return isOne ? first : first + Character.toString(Character.MAX_CODE_POINT);
    }

    private boolean contains(Range other) {
      return isOne ? equals(other) : other.first.startsWith(first);
    }
  }

  /** Copies the list. */
  public IdRanges {
    ranges = ranges.stream().distinct().toList();
  }

  /** Returns the set of one id. */
  public static IdRanges of(String id) {
    return new IdRanges(List.of(new Range(id, true)));
  }

  /** Returns the ids that any of these prefixes selects, as in {@link ClientIds#hasPrefix}. */
  public static IdRanges ofPrefixes(List<String> prefixes) {
    List<Range> ranges = new ArrayList<>();
    for (String prefix : prefixes) {
      if (prefix.endsWith("*")) {
        ranges.add(new Range(prefix.substring(0, prefix.length() - 1), false));
      } else if (ClientIds.hasPrefix(prefix + "x", prefix)) {
        ranges.add(new Range(prefix, false));
      } else {
        ranges.add(new Range(prefix, true));
        ranges.add(new Range(prefix + "/", false));
      }
    }
    return new IdRanges(ranges);
  }

  /** Returns the ids that are in both sets. */
  public IdRanges and(IdRanges other) {
    List<Range> both = new ArrayList<>();
    for (Range one : ranges) {
      for (Range two : other.ranges) {
        if (one.contains(two)) {
          both.add(two);
        } else if (two.contains(one)) {
          both.add(one);
        }
      }
    }
    return new IdRanges(both);
  }
}
