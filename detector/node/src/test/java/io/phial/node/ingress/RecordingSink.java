package io.phial.node.ingress;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Endpoint;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import io.phial.node.eventloop.Loop;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A sink that records all reports and produces no verdicts. */
public final class RecordingSink implements ReportSink {
  public static final Reply.Refused NO_ROOM = new Reply.Refused("no room", 1_500);
  private static final NodeConfig LIMITS = limits();

  public final List<String> calls = new CopyOnWriteArrayList<>();
  public final List<ClientSpec> specs = new CopyOnWriteArrayList<>();
  public final AtomicInteger beats = new AtomicInteger();
  public volatile boolean full;
  public volatile boolean hasDropped;
  public volatile Reply.@Nullable Refused later;
  public final List<String> payloads = new CopyOnWriteArrayList<>();
  public final List<ConnectionListener> listeners = new CopyOnWriteArrayList<>();
  public final List<Report> reports = new CopyOnWriteArrayList<>();
  public final AtomicInteger flushes = new AtomicInteger();
  public final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  public volatile boolean failing;
  public volatile boolean forgetful;
  public volatile int unroutableSession;

  /** Runs on the event loop during each plain beat of a connection. */
  public volatile Runnable onBeat = () -> {};

  /** The interval that the owner of a datagram client chose, or 0. */
  public volatile int acceptedMillis;

  private final AtomicInteger sessions = new AtomicInteger();

  /** The delay before each client's first beat, or -1 for a full interval. */
  public volatile int phaseMillis = -1;

  /** The ids under {@code 200ms/}, {@code 1s/} and {@code 20s/} are assigned that interval. */
  public final ClientProfiles profiles =
      new ClientProfiles(
          LIMITS, new SimpleMeterRegistry(), millis -> phaseMillis < 0 ? millis : phaseMillis);

  /** While true, requests wait for {@link #reply}. */
  public volatile boolean withholding;

  /** The time that each request passed as the age of its input. */
  public final List<Long> ages = new CopyOnWriteArrayList<>();

  /** Stands in for the clock in {@link #inputSinceNanos}. */
  public volatile long sinceNanos;

  private final Queue<Promise<Reply>> withheld = new ConcurrentLinkedQueue<>();

  private static NodeConfig limits() {
    Map<String, String> flags =
        new HashMap<>(Map.of("node.id", "n1", "profiles.custom", "p200ms,p1s,p20s,strict"));
    for (String interval : List.of("200ms", "1s", "20s")) {
      flags.put("profiles.p" + interval + ".ids", interval + "/");
      flags.put("profiles.p" + interval + ".interval-min", interval);
      flags.put("profiles.p" + interval + ".interval-max", interval);
      flags.put("profiles.p" + interval + ".detection-target", interval);
    }
    flags.put("clients.silence-max", "62d");
    flags.put("profiles.strict.ids", "strict/");
    flags.put("profiles.strict.silence-max", "10m");
    try {
      return ConfigLoader.load(null, Map.of(), flags).config();
    } catch (ConfigException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for a withheld request, and completes the oldest one. */
  public void reply(Reply reply) {
    awaitWithheld(1);
    withheld.remove().complete(reply);
  }

  /** Waits until at least this many requests are withheld. */
  public void awaitWithheld(int requests) {
    Await.isTrue(() -> withheld.size() >= requests);
  }

  private Future<Reply> replyOr(Reply reply) {
    if (!withholding) {
      return Future.succeededFuture(reply);
    }
    Promise<Reply> later = Promise.promise();
    withheld.add(later);
    return later.future();
  }

  @Override
  public void send(Report report) {
    reports.add(report);
    String who = name(report.from());
    if (report instanceof Report.Beat beat) {
      if (beat.payload().length > 0) {
        payloads.add(new String(beat.payload(), StandardCharsets.UTF_8));
      }
      beats.incrementAndGet();
    } else if (report instanceof Report.DeclaredBeat beat) {
      long millis = beat.spec().intervalNanos() / 1_000_000;
      String payload = new String(beat.payload(), StandardCharsets.UTF_8);
      calls.add(who + " " + millis + " " + beat.protocol() + " " + payload);
    } else if (report instanceof Report.Payload payload) {
      calls.add("payload " + who + " " + new String(payload.payload(), StandardCharsets.UTF_8));
    } else if (report instanceof Report.Quiet quiet) {
      calls.add("quiet " + who + " " + quiet.millis());
    } else if (report instanceof Report.Interval interval) {
      calls.add("interval " + who + " " + interval.millis());
    } else if (report instanceof Report.Closed closed) {
      calls.add(closed.cause().name().toLowerCase(Locale.ROOT) + " " + who);
    } else if (report instanceof Report.Goodbye) {
      calls.add("goodbye " + who);
    } else if (report instanceof Report.Failure failure) {
      calls.add("gone " + who + " " + failure.reason());
    } else if (report instanceof Report.ProbeFailed failed) {
      calls.add(who + ": " + failed.check().cause().replaceFirst(" \\([^ ]*\\)$", ""));
    }
  }

  private static String name(Sender from) {
    if (from instanceof Sender.Connected connected) {
      return connected.id().startsWith("tcp:") ? "anonymous" : connected.id();
    }
    return from instanceof Sender.Datagram datagram
        ? Integer.toString(datagram.session() >>> 12)
        : ((Sender.Named) from).id();
  }

  @Override
  public Future<Reply> request(Report report, long inputSinceNanos) {
    ages.add(inputSinceNanos);
    if (report instanceof Report.Register register) {
      return Future.succeededFuture(full ? NO_ROOM : register(register.spec()));
    }
    send(report);
    if (report instanceof Report.Closed) {
      return Future.succeededFuture(Reply.APPLIED);
    }
    return replyOr(full ? NO_ROOM : forgetful ? Reply.Status.UNKNOWN : Reply.APPLIED);
  }

  private Reply register(ClientSpec spec) {
    specs.add(spec);
    calls.add("register " + spec.id());
    return new Reply.Applied(sessions.incrementAndGet() << 12 | 5, acceptedMillis);
  }

  @Override
  public long inputSinceNanos() {
    return sinceNanos;
  }

  @Override
  public Connection connection(ConnectionListener listener) {
    threads.add(Thread.currentThread());
    if (failing) {
      throw new IllegalStateException("the sink is broken");
    }
    return new Connection() {
      private Sender from;
      private String id = "";
      private boolean hasEnded;

      @Override
      public Future<Reply> declare(ClientSpec spec) {
        from = new Sender.Connected(spec.id(), 0);
        id = spec.id();
        listeners.add(listener);
        calls.add("connect " + name(from));
        specs.add(spec);
        if (full) {
          hasEnded = true;
          listener.refused(NO_ROOM);
        }
        return Future.succeededFuture(full ? NO_ROOM : Reply.APPLIED);
      }

      @Override
      public String id() {
        return id;
      }

      @Override
      public void beat() {
        onBeat.run();
        beats.incrementAndGet();
      }

      @Override
      public void send(Function<Sender, Report> report) {
        RecordingSink.this.send(report.apply(from));
      }

      @Override
      public Future<Reply> request(Function<Sender, Report> report) {
        return hasEnded
            ? Future.succeededFuture(Reply.Status.UNKNOWN)
            : RecordingSink.this.request(report.apply(from));
      }
    };
  }

  @Override
  public Reply.@Nullable Refused screen(String id) {
    return later;
  }

  @Override
  public Datagrams datagrams(Loop loop) {
    return new Datagrams() {
      @Override
      public void onDropped(long sinceNanos) {
        hasDropped = true;
      }

      @Override
      public boolean canRoute(int session) {
        return session != unroutableSession;
      }

      @Override
      public void beat(int session, long ticket, int sequence) {
        beats.incrementAndGet();
      }

      @Override
      public boolean mustRegister(int session) {
        return forgetful;
      }

      @Override
      public int ackIntervalMillis(int session, int sequence) {
        return 0;
      }

      @Override
      public void flush() {
        flushes.incrementAndGet();
      }
    };
  }

  @Override
  public @Nullable NodeInfo otherOwner(String id) {
    Endpoint other = new Endpoint("10.0.0.7", 7070);
    return isOwner(id) ? null : new NodeInfo("n2", "", other, other, other, other, 1);
  }

  @Override
  public boolean isOwner(String id) {
    return !id.equals("stray");
  }

  @Override
  public void broadcast(Report.ForNode report) {
    reports.add(report);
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
