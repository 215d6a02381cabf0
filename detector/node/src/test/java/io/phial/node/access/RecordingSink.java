package io.phial.node.access;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.wire.ClientTraits;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A sink that records all calls and produces no verdicts. */
public final class RecordingSink implements BeatSink {
  public final List<String> calls = new CopyOnWriteArrayList<>();
  public final List<ClientSpec> specs = new CopyOnWriteArrayList<>();
  public final AtomicInteger beats = new AtomicInteger();
  public volatile boolean full;
  public final List<String> payloads = new CopyOnWriteArrayList<>();
  public final List<Listener> listeners = new CopyOnWriteArrayList<>();
  public final List<Boolean> known = new CopyOnWriteArrayList<>();
  public final AtomicInteger flushes = new AtomicInteger();
  public final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  public volatile boolean failing;
  public volatile boolean forgetful;
  public volatile int unroutableSession;
  public volatile long registerNanos;

  /** Runs on the event loop during each plain beat of a connection. */
  public volatile Runnable onBeat = () -> {};

  /** The interval that the owner of a datagram client chose, or 0. */
  public volatile int acceptedMillis;

  private final AtomicInteger sessions = new AtomicInteger();

  /** The interval to assign to clients that accept one, or 0. */
  public volatile long chosenNanos;

  /** The delay before each client's first beat, or -1 for a full interval. */
  public volatile int phaseMillis = -1;

  @Override
  public int firstBeatMillis(int intervalMillis) {
    return phaseMillis < 0 ? intervalMillis : phaseMillis;
  }

  @Override
  public ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose) {
    if (!mayChoose || chosenNanos == 0) {
      return spec;
    }
    int declaredMillis = (int) (spec.intervalNanos() / 1_000_000);
    return spec.withProfile("", chosenNanos)
        .withTerms(new IntervalPreferences(true, false, declaredMillis, false, 0));
  }

  @Override
  public Connected connect(ClientSpec spec, Listener listener) {
    threads.add(Thread.currentThread());
    if (failing) {
      throw new IllegalStateException("the desk is broken");
    }
    String id = spec.id().startsWith("tcp:") ? "anonymous" : spec.id();
    specs.add(spec);
    listeners.add(listener);
    known.add(listener.isKnown());
    calls.add("connect " + id);
    if (full) {
      listener.refused(spec, new Registration.Refused("no room", 1_500));
    }
    return new Connected() {
      @Override
      public void beat() {
        onBeat.run();
        beats.incrementAndGet();
      }

      @Override
      public void beat(byte[] payload) {
        payloads.add(new String(payload, java.nio.charset.StandardCharsets.UTF_8));
        beats.incrementAndGet();
      }

      @Override
      public void silent(int millis) {
        calls.add("silent " + id + " " + millis);
      }

      @Override
      public void keeps(int intervalMillis) {
        calls.add("keeps " + id + " " + intervalMillis);
      }

      @Override
      public void closed() {
        calls.add("closed " + id);
      }

      @Override
      public void moving() {
        calls.add("moving " + id);
      }

      @Override
      public void goodbye() {
        calls.add("goodbye " + id);
      }

      @Override
      public void gone(String how) {
        calls.add("gone " + id + " " + how);
      }

      @Override
      public void payload(String text) {
        calls.add("payload " + id + " " + text);
      }

      @Override
      public void dropped() {
        calls.add("dropped " + id);
      }
    };
  }

  @Override
  public Future<Registration> register(ClientSpec spec) {
    if (failing) {
      return Future.failedFuture("the owner is away");
    }
    if (full) {
      return Future.succeededFuture(new Registration.Refused("no room", 1_500));
    }
    for (long ends = System.nanoTime() + registerNanos; System.nanoTime() - ends < 0; ) {
      Thread.onSpinWait();
    }
    specs.add(spec);
    int session = sessions.incrementAndGet() << 12 | 5;
    calls.add("register " + spec.id());
    return Future.succeededFuture(new Registration.Accepted(session, acceptedMillis));
  }

  @Override
  public Datagrams datagrams(Context loop) {
    return new Datagrams() {
      @Override
      public boolean canRoute(int session) {
        return session != unroutableSession;
      }

      @Override
      public boolean beat(int session, long ticket, int sequence) {
        beats.incrementAndGet();
        return !forgetful;
      }

      @Override
      public boolean silent(int session, long ticket, int sequence, int millis) {
        calls.add("silent " + (session >>> 12) + " " + millis);
        return !forgetful;
      }

      @Override
      public void goodbye(int session, long ticket, int sequence) {
        calls.add("goodbye " + (session >>> 12));
      }

      @Override
      public void flush() {
        flushes.incrementAndGet();
      }
    };
  }

  @Override
  public @org.jspecify.annotations.Nullable String elsewhere(String id) {
    return id.equals("stray") ? "10.0.0.7:7070" : null;
  }

  @Override
  public int intervalMillis(long declaredNanos) {
    return declaredNanos == 0 ? 30_000 : (int) (declaredNanos / 1_000_000);
  }

  /** Sends a beat. Before the node can reply, sends more beats and the goodbye, then resets. */
  public void resetBeforeReply(Socket client, byte[] beat, byte[] goodbye) throws IOException {
    onBeat =
        () -> {
          onBeat = () -> {};
          try (client) {
            // More than one read, so that the node replies again before it finds the goodbye.
            byte[] rest = new byte[600 * beat.length];
            for (int i = 0; i < rest.length; i++) {
              rest[i] = beat[i % beat.length];
            }
            synchronized (this) {
              client.getOutputStream().write(rest);
            }
            client.getOutputStream().write(goodbye);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    client.setTcpNoDelay(true);
    client.setSoLinger(true, 0);
    synchronized (this) {
      client.getOutputStream().write(beat);
    }
  }
}
