package io.phial.node.access;

import io.netty.channel.Channel;
import io.phial.node.access.BeatSink.Connected;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A connection that speaks for one client, and tells the node once how that ended. */
public abstract class ClientConnection extends NettyConnection implements BeatSink.Listener {
  /** Null before the client is registered and after it is released. */
  protected @Nullable Connected client;

  /** Describes a new connection. */
  protected ClientConnection(Channel channel) {
    super(channel);
  }

  /** Describes a connection whose handshake is over. */
  protected ClientConnection(NettyConnection before) {
    super(before);
  }

  /** The counters of its protocol. */
  protected abstract IngressCounters counters();

  /** Stops speaking for the client, if it still does, with a last call that says why. */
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
