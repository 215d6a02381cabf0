package io.phial.node.ingress.tcp;

/**
 * Limits of the plain TCP ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param connectionsMax connection limit; further connections get an error and are closed
 * @param idleMillisMax idle timeout; longer than any valid interval, because the ingress does not
 *     judge silence
 * @param strangerMillisMax timeout for a connection's first beat
 * @param errorsMax number of errors that closes a connection
 * @param beatGapNanosMin beats closer together than this are acknowledged but skipped; they come
 *     from a draining queue or a faulty client
 * @param redirects whether clients that can move are sent to their owner
 */
public record TcpIngressOptions(
    String host,
    int port,
    int connectionsMax,
    long idleMillisMax,
    long strangerMillisMax,
    int errorsMax,
    long beatGapNanosMin,
    boolean redirects) {
  /** Checks the bounds. */
  public TcpIngressOptions {
    check("port", port, 0, 65_535);
    check("connectionsMax", connectionsMax, 1, 10_000_000);
    check("idleMillisMax", idleMillisMax, 1, Integer.MAX_VALUE);
    check("strangerMillisMax", strangerMillisMax, 1, Integer.MAX_VALUE);
    check("errorsMax", errorsMax, 1, 1_000_000);
    check("beatGapNanosMin", beatGapNanosMin, 0, 1_000_000_000);
  }

  /**
   * Returns the defaults: 100,000 connections, 25 hours idle, one minute for the first beat, 8
   * errors and 2 ms between beats.
   */
  public static TcpIngressOptions of(String host, int port) {
    return new TcpIngressOptions(
        host, port, 100_000, 90_000_000, 60_000, 8, 2_000_000, /* redirects= */ true);
  }

  public static void check(String option, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          option + " must be " + min + " to " + max + ", was " + value);
    }
  }
}
