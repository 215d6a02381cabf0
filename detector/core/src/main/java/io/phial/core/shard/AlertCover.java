package io.phial.core.shard;

/** Says which DEAD clients an alert stands for. Their shard lists them beyond the retention. */
public interface AlertCover {
  /** No alert is open. */
  AlertCover NONE = id -> false;

  /** Returns whether an alert stands for this client. */
  boolean covers(String id);

  /** False while the shard has not heard of the alerts yet. It then drops no DEAD client. */
  default boolean isKnown() {
    return true;
  }
}
