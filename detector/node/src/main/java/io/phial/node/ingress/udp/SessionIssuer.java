package io.phial.node.ingress.udp;

import static io.phial.common.Nanos.MILLI;

import io.phial.Transport;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.ClientIds;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Gives sessions and keys to datagram clients that register over UDP or HTTP. Thread-safe. */
public final class SessionIssuer {
  private static final int RETRY_MILLIS = 500;

  private final ClientKeys keys;
  private final boolean isOpen;
  private final ReportSink sink;
  private final ClientProfiles profiles;

  /**
   * The answer to a registration.
   *
   * @param message a {@link Welcome} or {@link Refused}
   * @param isJob true if it was refused because its id is a job
   */
  public record Outcome(RegistrationMessage message, boolean isJob) {}

  /**
   * Creates the issuer.
   *
   * @param isOpen false under access control, which binds keys to ids
   */
  public SessionIssuer(ClientKeys keys, boolean isOpen, ReportSink sink, ClientProfiles profiles) {
    this.keys = keys;
    this.isOpen = isOpen;
    this.sink = sink;
    this.profiles = profiles;
  }

  /** True without access control. */
  public boolean isOpen() {
    return isOpen;
  }

  SessionMasterSecret secret() {
    return keys.secret();
  }

  ClientKeys keys() {
    return keys;
  }

  /**
   * Registers a client whose token allows it, with a key from the first secret.
   *
   * @param credentialId the id that revokes the token or certificate, and with it the key
   * @return the outcome, on any thread
   */
  public Future<Outcome> register(Hello hello, String address, String credentialId) {
    return register(hello, address, keys.keyFor(hello.id(), credentialId));
  }

  /** Registers a client with the key that it has, so an old key never earns a new one. */
  Future<Outcome> register(Hello hello, String address, ClientKey key) {
    ClientSpec declared = spec(hello);
    Reply.Refused tooLong = profiles.refuseDatagrams(declared);
    if (tooLong != null) {
      return Future.succeededFuture(new Outcome(refusal(hello, tooLong), false));
    }
    ClientSpec spec =
        declared.withSession(0, profiles.intervalMillis(declared.intervalNanos()) * MILLI);
    return sink.request(new Report.Register(spec, new Caller(address)))
        .map(reply ->
            new Outcome(
                reply instanceof Reply.Applied applied
                    ? welcome(hello, spec, applied, key)
                        .withQuietMillisMax(profiles.quietMillisMax(spec.profile()))
                    : refusal(hello, reply),
                reply.equals(Reply.Refused.IS_JOB)));
  }

  private static Refused refusal(Hello hello, Reply reply) {
    return reply instanceof Reply.Refused refused
        ? new Refused(hello.nonce(), refused.retryAfterMillis(), refused.reason())
        : new Refused(hello.nonce(), RETRY_MILLIS, "busy");
  }

  /** Returns why the client's profile forbids its interval or grace, or null. */
  public @Nullable String ceilingProblem(Hello hello) {
    return profiles.scheduleProblem(spec(hello));
  }

  private ClientSpec spec(Hello hello) {
    ClientSpec declared =
        new ClientSpec(
            hello.id(),
            0,
            hello.incarnation(),
            Transport.UDP,
            hello.intervalMillis() * MILLI,
            false);
    ClientSpec profiled = profiles.profiled(declared, hello.traits(), true);
    // A client that declares traits also understands intervals in acknowledgements.
    return hello.traits().isSaid()
        ? profiled.withPreferences(profiled.preferences().following())
        : profiled;
  }

  private Welcome welcome(Hello hello, ClientSpec spec, Reply.Applied accepted, ClientKey key) {
    SessionMasterSecret secret = key.secret();
    int session = accepted.session();
    int chosenMillis = accepted.intervalMillis();
    int millis = chosenMillis > 0 ? chosenMillis : (int) (spec.intervalNanos() / MILLI);
    int intervalMillis =
        Math.min(Math.max(millis, ClientIds.INTERVAL_MILLIS_MIN), ClientIds.INTERVAL_MILLIS_MAX);
    // A simple client, which declares no traits, picks the time of its first beat itself.
    int firstMillis = hello.traits().isSaid() ? profiles.firstBeatMillis(intervalMillis) : -1;
    if (isOpen) {
      return new Welcome(
          hello.nonce(), session, secret.keyOf(session), intervalMillis, firstMillis);
    }
    long ticket = secret.ticket(key.holder(), session);
    keys.admit(secret, session, ticket, 0);
    return new Welcome(hello.nonce(), session, key.key(), intervalMillis, firstMillis, ticket);
  }
}
