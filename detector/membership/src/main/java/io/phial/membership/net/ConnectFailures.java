package io.phial.membership.net;

import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;

/** Classifies failed connection attempts, whatever language the operating system reports in. */
public final class ConnectFailures {
  // Netty's native transport throws ConnectException for most errors, and adds the errno.
  private static final String NATIVE_ERROR = "(..) failed";
  private static final String ECONNREFUSED = "error(-111)";

  private ConnectFailures() {}

  /**
   * True if the peer refused the connection. The attempt's timeout must be shorter than the
   * kernel's (about two minutes), because the JDK reports that timeout like a refusal.
   */
  public static boolean isRefused(Throwable cause) {
    String text = String.valueOf(cause.getMessage());
    return cause instanceof ConnectException
        && !(cause instanceof ConnectTimeoutException)
        && (!text.contains(NATIVE_ERROR) || text.contains(ECONNREFUSED));
  }
}
