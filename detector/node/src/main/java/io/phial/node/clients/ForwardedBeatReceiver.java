package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.ForwardedBeatWithPayload;
import io.phial.core.wire.ForwardedBeats;
import io.phial.core.wire.ForwardedSilenceAnnouncement;
import io.phial.core.wire.Frame;
import io.phial.core.wire.IntervalCode;
import io.phial.core.wire.NewIntervals;
import io.phial.core.wire.TicketedFrame;
import io.phial.core.wire.UnknownSessions;
import io.phial.node.view.SlotOwners;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/** Passes forwarded beats to their shards and reports unknown sessions to the sender. */
final class ForwardedBeatReceiver {
  /** Stands for the tickets of a frame from an open node. */
  private static final long[] NO_TICKETS = new long[ForwardedBeats.BEATS_MAX];

  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final ClientRouter clientRouter;
  private final PendingReregistrations reregistrations;
  private final BiConsumer<Endpoint, Frame> send;
  private final Counter misrouted;

  ForwardedBeatReceiver(
      ClientShards clients,
      SlotOwners slotOwners,
      ClientRouter clientRouter,
      PendingReregistrations reregistrations,
      BiConsumer<Endpoint, Frame> send,
      MeterRegistry meters) {
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.clientRouter = clientRouter;
    this.reregistrations = reregistrations;
    this.send = send;
    this.misrouted = Counter.builder("phial.forwarded.misrouted").register(meters);
  }

  /** Handles a frame from another node. Thread-safe. */
  void onFrame(Endpoint from, Frame frame) {
    if (frame instanceof TicketedFrame ticketed) {
      onFrame(from, ticketed.content(), ticketed.tickets());
    } else {
      onFrame(from, frame, NO_TICKETS);
    }
  }

  private void onFrame(Endpoint from, Frame frame, long[] tickets) {
    if (frame instanceof ForwardedBeats beats) {
      for (ClientShard shard : clients.all()) {
        shard.offer((asked, now) -> take(asked, from, beats, tickets, now));
      }
    } else if (frame instanceof ForwardedBeatWithPayload word) {
      int session = word.session();
      char sequence = word.sequence();
      byte[] payload = word.payload();
      takeAlone(
          from,
          session,
          sequence,
          (shard, now) ->
              clientRouter.takePayload(shard, session, tickets[0], sequence, payload, now));
    } else if (frame instanceof ForwardedSilenceAnnouncement silence) {
      int session = silence.session();
      char sequence = silence.sequence();
      int millis = silence.silenceMillis();
      takeAlone(
          from,
          session,
          sequence,
          (shard, now) ->
              clientRouter.takeSilence(shard, session, tickets[0], sequence, millis, now));
    } else if (frame instanceof UnknownSessions unknown) {
      long now = System.nanoTime();
      for (int session : unknown.sessions()) {
        reregistrations.add(session, now);
      }
    } else if (frame instanceof NewIntervals told) {
      long now = System.nanoTime();
      for (int i = 0; i < told.sessions().length; i++) {
        int millis = IntervalCode.decode(told.codes()[i]);
        clientRouter.tell(told.sessions()[i], told.sequences()[i], millis, now);
      }
    }
  }

  /** Handles an unbatched message and returns the router's result to the sender. */
  private void takeAlone(
      Endpoint from, int session, char sequence, BiFunction<ClientShard, Long, Integer> take) {
    clients
        .ofSession(session)
        .offer(
            (shard, now) -> {
              if (!slotOwners.isMine(Slots.slotOfSession(session))) {
                misrouted.increment();
              } else {
                Answer answer = new Answer(1);
                answer.add(session, sequence, take.apply(shard, now));
                answer.send(from);
              }
            });
  }

  private void take(
      ClientShard shard, Endpoint from, ForwardedBeats beats, long[] tickets, long nowNanos) {
    Answer answer = new Answer(beats.count());
    for (int i = 0; i < beats.count(); i++) {
      int session = beats.sessions()[i];
      if (clients.ofSession(session) != shard) {
        continue;
      }
      if (!slotOwners.isMine(Slots.slotOfSession(session))) {
        // The sender has a different view. Drop the beat to avoid a forwarding loop.
        misrouted.increment();
      } else {
        int sequence = beats.sequences()[i];
        int taken =
            clientRouter.takeDatagram(
                shard, session, tickets[i], sequence, beats.goodbyes()[i], nowNanos);
        answer.add(session, sequence, taken);
      }
    }
    answer.send(from);
  }

  /** The reply to the forwarding node: unknown sessions and new intervals. */
  private final class Answer {
    private final int[] unknown;
    private final int[] told;
    private final char[] sequences;
    private final char[] codes;
    private int unknownCount;
    private int toldCount;

    Answer(int beats) {
      unknown = new int[beats];
      told = new int[Math.min(beats, NewIntervals.SESSIONS_MAX)];
      sequences = new char[told.length];
      codes = new char[told.length];
    }

    void add(int session, int sequence, int taken) {
      if (taken == ClientRouter.UNKNOWN) {
        unknown[unknownCount++] = session;
      } else if (taken > 0 && toldCount < told.length) {
        // An interval that does not fit is sent after the client's next beat.
        told[toldCount] = session;
        sequences[toldCount] = (char) sequence;
        codes[toldCount++] = (char) IntervalCode.encode(taken);
      }
    }

    void send(Endpoint to) {
      if (unknownCount > 0) {
        int[] sessions = Arrays.copyOf(unknown, unknownCount);
        send.accept(to, new UnknownSessions(slotOwners.selfId(), sessions));
      }
      if (toldCount > 0) {
        send.accept(
            to,
            new NewIntervals(
                slotOwners.selfId(),
                Arrays.copyOf(told, toldCount),
                Arrays.copyOf(sequences, toldCount),
                Arrays.copyOf(codes, toldCount)));
      }
    }
  }
}
