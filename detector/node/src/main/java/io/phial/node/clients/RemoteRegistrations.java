package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.NodeBus;
import io.phial.node.cluster.SharedValueDecoder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * Forwards registrations of datagram clients to their slots' owners. A registration is sent
 * immediately unless two requests to that owner are in flight; then it joins the next batch. A mass
 * reconnect after an outage therefore needs few bus requests. Thread-safe.
 */
final class RemoteRegistrations {
  /** Bus operation: register datagram clients at their owner. */
  static final String REGISTER = "register";

  // The client tries another node much sooner, but a late reply still counts.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int UNDER_WAY_MAX = 2;
  private static final int BATCH_MAX = 512;
  private static final int WAITING_MAX = 8_192;
  private static final int RETRY_MILLIS = 500;

  private final NodeBus bus;
  private final ConcurrentHashMap<String, Owner> owners = new ConcurrentHashMap<>();

  /** A client waiting for its reply. */
  private record Waiting(ClientSpec spec, Caller caller, Promise<Registration> answer) {}

  RemoteRegistrations(NodeBus bus) {
    this.bus = bus;
  }

  /** Asks the owner; never fails. */
  Future<Registration> register(String owner, ClientSpec spec, Caller caller) {
    Waiting client = new Waiting(spec, caller, Promise.promise());
    if (!owners.computeIfAbsent(owner, Owner::new).add(client)) {
      return Future.succeededFuture(new Registration.Refused("owner busy", RETRY_MILLIS));
    }
    return client.answer().future();
  }

  /** The registrations for one node. */
  private final class Owner {
    private final String id;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private int underWay;

    Owner(String id) {
      this.id = id;
    }

    boolean add(Waiting client) {
      synchronized (this) {
        if (waiting.size() >= WAITING_MAX) {
          return false;
        }
        waiting.add(client);
      }
      send();
      return true;
    }

    private void send() {
      List<Waiting> batch = next();
      if (batch.isEmpty()) {
        return;
      }
      bus.request(id, REGISTER, encode(batch), TIMEOUT)
          .map(answer -> decodeAnswers(answer, batch.size()))
          .onComplete(
              answers -> {
                synchronized (this) {
                  underWay--;
                }
                if (answers.succeeded()) {
                  for (int i = 0; i < batch.size(); i++) {
                    batch.get(i).answer().complete(answers.result().get(i));
                  }
                } else {
                  refuse(batch);
                }
                send();
              });
    }

    // Queued registrations would fail too. Reject them so that their clients try another node.
    private void refuse(List<Waiting> batch) {
      List<Waiting> all = new ArrayList<>(batch);
      synchronized (this) {
        all.addAll(waiting);
        waiting.clear();
      }
      for (Waiting client : all) {
        client.answer().complete(new Registration.Refused("owner not reached", RETRY_MILLIS));
      }
    }

    private synchronized List<Waiting> next() {
      List<Waiting> batch = new ArrayList<>();
      if (underWay < UNDER_WAY_MAX) {
        while (batch.size() < BATCH_MAX && !waiting.isEmpty()) {
          batch.add(waiting.remove());
        }
        underWay += batch.isEmpty() ? 0 : 1;
      }
      return batch;
    }
  }

  // A registration has no home or estimate yet, so those fields of the record carry the caller.
  private static Buffer encode(List<Waiting> batch) {
    Buffer body = Buffer.buffer();
    for (Waiting client : batch) {
      byte[] subject =
          Buffer.buffer(Long.BYTES).appendLong(client.caller().subjectHash()).getBytes();
      ClientRecord record =
          new ClientRecord(client.spec(), client.caller().address(), Verdict.UNKNOWN, 0, subject);
      append(body, Buffer.buffer(ClientRecordCodec.encode(record)));
    }
    return body;
  }

  private static Caller caller(ClientRecord record) {
    Buffer subject = Buffer.buffer(record.estimator());
    return new Caller(record.home(), subject.length() == Long.BYTES ? subject.getLong(0) : 0);
  }

  private static void append(Buffer body, Buffer part) {
    body.appendUnsignedShort(part.length()).appendBuffer(part);
  }

  private static List<Buffer> parts(Buffer body) {
    List<Buffer> parts = new ArrayList<>();
    for (int at = 0; at < body.length(); ) {
      int from = at + 2;
      int end = from > body.length() ? from : from + body.getUnsignedShort(at);
      if (end > body.length() || parts.size() == BATCH_MAX) {
        throw new IllegalArgumentException(
            "registration batch is truncated or longer than "
                + BATCH_MAX
                + " entries, at byte "
                + at);
      }
      parts.add(body.getBuffer(from, end));
      at = end;
    }
    return parts;
  }

  /** Reads what {@link #answer} wrote. */
  static List<Registration> decodeAnswers(Buffer body, int expected) {
    List<Registration> answers = parts(body).stream().map(RegistrationReplyCodec::decode).toList();
    if (answers.size() != expected) {
      throw new IllegalArgumentException(
          "number of replies must be " + expected + ", was " + answers.size());
    }
    return answers;
  }

  /** Handles a batch on the owner and replies in request order. */
  static Future<Buffer> answer(
      Buffer request, BiFunction<ClientSpec, Caller, Future<Registration>> register) {
    List<Future<Registration>> answers =
        parts(request).stream()
            .map(part -> SharedValueDecoder.decode(part.getBytes()))
            .map(
                record ->
                    register
                        .apply(record.spec(), caller(record))
                        .otherwise(new Registration.Refused("overloaded", RETRY_MILLIS)))
            .toList();
    return Future.join(answers)
        .map(
            all -> {
              Buffer body = Buffer.buffer();
              answers.forEach(
                  answer -> append(body, RegistrationReplyCodec.encode(answer.result())));
              return body;
            });
  }
}
