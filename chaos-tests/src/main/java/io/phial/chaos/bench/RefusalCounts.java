package io.phial.chaos.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import java.util.TreeMap;

/** Why registrations were refused, and how often. Thread-safe. */
final class RefusalCounts {
  private static final int REASONS_MAX = 16;
  private static final String OTHERS = "others";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Map<String, Long> counts = new TreeMap<>();

  /** Counts a rejection. Reasons are free text, so only the first few get their own counter. */
  synchronized void add(String reason) {
    boolean known = counts.containsKey(reason) || counts.size() < REASONS_MAX;
    counts.merge(known ? reason : OTHERS, 1L, Long::sum);
  }

  synchronized long sum() {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  /** An object of reasons with their counts. */
  synchronized String json() {
    try {
      return JSON.writeValueAsString(counts);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("text and numbers must be writable as JSON", e);
    }
  }
}
