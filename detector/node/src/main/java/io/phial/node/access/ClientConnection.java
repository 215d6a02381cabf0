package io.phial.node.access;

import io.netty.channel.Channel;
import io.phial.node.access.BeatSink.Connected;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A connection that represents one client and reports its end to the node exactly once. */
public abstract class ClientConnection extends NettyConnection implements BeatSink.Listener {
  /** Null before the client is registered and after it is released. */
  protected @Nullable Connected client;

  /** Wraps a new channel. */
  protected ClientConnection(Channel channel) {
    super(channel);
  }

  /** Continues a connection after its handshake. */
  protected ClientConnection(NettyConnection before) {
    super(before);
  }

  /** Returns the counters for this connection's protocol. */
  protected abstract IngressCounters counters();

  /** Releases the client, if there is one, with a final call that reports the reason. */
  protected final void release(Consumer<Connected> lastCall) {
    Connected released = client;
    client = null;
    if (released != null) {
      lastCall.accept(released);
    }
  }

  /** As {@link #release}, but counts an exception instead of throwing it. */
  protected final void releaseQuietly(Consumer<Connected> lastCall) {
    try {
      release(lastCall);
    } catch (RuntimeException e) {
      counters().defect(e);
    }
  }

  @Override
  protected final void onUnsent() {
    counters().unsent.increment();
  }
}
