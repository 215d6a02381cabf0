package io.phial.core.alert;

import io.phial.protocol.ClientIds;

/** Derives the prefixes by which alerts are grouped and limited. */
final class AlertGrouping {
  private AlertGrouping() {}

  /** Returns the prefix of the ids of a client's {@linkplain ClientIds#tenant tenant}. */
  static String prefixOf(String id) {
    String tenant = ClientIds.tenant(id);
    return tenant.isEmpty() ? "" : tenant + "/";
  }

  /**
   * Returns the prefix of the ids that share an alert limit with this one: its tenant's, or else
   * its first word. So {@code db-1} gets its own alert however many {@code web-} clients have one.
   */
  static String shareOf(String id) {
    String tenant = prefixOf(id);
    return tenant.isEmpty() ? groupOf(id) : tenant;
  }

  /** Returns the prefix of a client's group: up to its last slash, or else its first word. */
  static String groupOf(String id) {
    int end = id.lastIndexOf('/') + 1;
    for (int i = 0; end == 0 && i < id.length(); i++) {
      end = "-_.:".indexOf(id.charAt(i)) < 0 ? 0 : i + 1;
    }
    return id.substring(0, end);
  }
}
