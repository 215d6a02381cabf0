package io.phial.chaos.checker;

import io.phial.protocol.CheckResults;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's link on its side of a partition. Nothing passes between it and the nodes of the other
 * side, not even the end of a connection. That arrives when the partition has healed.
 */
final class PartitionedLink implements ClientLink {
  private static final long POLL_MILLIS = 250;
  private static final int NO_NODE = -1;

  private final Backend backend;
  private final Protocol protocol;
  private final Sender sender;
  private final boolean isWithMinority;
  private final IntConsumer onSentAway;
  private @Nullable ClientLink link;
  private int node = NO_NODE;

  PartitionedLink(
      Backend backend,
      Protocol protocol,
      Sender sender,
      boolean isWithMinority,
      IntConsumer onSentAway) {
    this.backend = backend;
    this.protocol = protocol;
    this.sender = sender;
    this.isWithMinority = isWithMinority;
    this.onSentAway = onSentAway;
  }

  @Override
  public void send(int target, Message message, Consumer<Outcome> onOutcome) {
    // A client has one connection at a time. A datagram session works with all nodes.
    if (protocol != Protocol.UDP && (isCutOff(node) || isCutOff(target))) {
      close();
    }
    if (isCutOff(target)) {
      return;
    }
    if (link == null) {
      link = backend.link(protocol, sender, this::onSentAway);
      link.ignore(this::isCutOff);
    }
    node = target;
    link.send(
        target,
        message,
        outcome -> {
          if (!isCutOff(target)) {
            onOutcome.accept(outcome);
          }
        });
  }

  @Override
  public void tell(CheckResults results) {
    if (link != null && !isCutOff(node)) {
      link.tell(results);
    }
  }

  private void onSentAway(int from) {
    if (!isCutOff(from)) {
      onSentAway.accept(from);
    }
  }

  @Override
  public void close() {
    if (link != null) {
      closeOnceReached(link, node);
      link = null;
      node = NO_NODE;
    }
  }

  private void closeOnceReached(ClientLink old, int at) {
    if (protocol != Protocol.UDP && isCutOff(at)) {
      backend.later(POLL_MILLIS, () -> closeOnceReached(old, at));
    } else {
      old.close();
    }
  }

  private boolean isCutOff(int from) {
    // A device talks only to the broker, which is with the majority.
    return from != NO_NODE
        && protocol != Protocol.BROKER
        && !backend.cutOffNodes().isEmpty()
        && backend.cutOffNodes().contains(from) != isWithMinority;
  }
}
