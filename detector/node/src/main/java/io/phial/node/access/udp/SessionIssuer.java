package io.phial.node.access.udp;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Refused;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Registration;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives sessions and keys to datagram clients that register over UDP or HTTP. Thread-safe. */
public final class SessionIssuer {
  private static final long MILLI = 1_000_000L;

  private final Supplier<SessionMasterSecret> secrets;
  private final boolean isOpen;
  private final boolean isSecretNew;
  private final BeatSink sink;
  private final TicketCache tickets;

  /**
   * Creates the issuer.
   *
   * @param isOpen false under access control, which binds keys to ids
   * @param isSecretNew true if this process generated the secret
   * @param clientsMax how many clients' tickets to remember
   */
  public SessionIssuer(
      Supplier<SessionMasterSecret> secrets,
      boolean isOpen,
      boolean isSecretNew,
      int clientsMax,
      BeatSink sink) {
    this.secrets = secrets;
    this.isOpen = isOpen;
    this.isSecretNew = isSecretNew;
    this.sink = sink;
    this.tickets = new TicketCache(isOpen ? 0 : clientsMax);
  }

  /** True without access control. */
  public boolean isOpen() {
    return isOpen;
  }

  boolean isSecretNew() {
    return isSecretNew;
  }

  SessionMasterSecret secret() {
    return secrets.get();
  }

  TicketCache tickets() {
    return tickets;
  }

  /**
   * Registers a client whose token allows it, with a key from the first secret.
   *
   * @return a {@link Welcome} or {@link Refused}, on any thread; fails if the owner does not answer
   */
  public Future<RegistrationMessage> register(Hello hello, String address, String subject) {
    return register(hello, address, subject, secret());
  }

  /** Registers a client under the given secret, so an old key never earns a new one. */
  Future<RegistrationMessage> register(
      Hello hello, String address, String subject, SessionMasterSecret secret) {
    ClientSpec spec = spec(hello);
    return sink.register(spec, address, subject)
        .map(
            decided ->
                decided instanceof Registration.Refused no
                    ? new Refused(hello.nonce(), no.retryAfterMillis(), no.reason())
                    : welcome(hello, spec, (Registration.Accepted) decided, secret)
                        .withQuietMillisMax(sink.quietMillisMax(spec)));
  }

  /** Returns why the client's profile forbids its interval or grace, or null. */
  public @Nullable String ceilingProblem(Hello hello) {
    return sink.ceilingProblem(spec(hello), 0);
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
    ClientSpec profiled = sink.profiled(declared, hello.usage(), true);
    // A client that declares traits also understands intervals in acknowledgements.
    return hello.usage().isSaid() ? profiled.withTerms(profiled.terms().following()) : profiled;
  }

  private Welcome welcome(
      Hello hello, ClientSpec spec, Registration.Accepted accepted, SessionMasterSecret secret) {
    int session = accepted.session();
    int chosenMillis = accepted.intervalMillis();
    int millis = chosenMillis > 0 ? chosenMillis : sink.intervalMillis(spec.intervalNanos());
    int intervalMillis =
        Math.min(Math.max(millis, ClientIds.INTERVAL_MILLIS_MIN), ClientIds.INTERVAL_MILLIS_MAX);
    // A client that declares no traits may be too old to parse the longer reply.
    int firstMillis = hello.usage().isSaid() ? sink.firstBeatMillis(intervalMillis) : -1;
    if (isOpen) {
      return new Welcome(
          hello.nonce(), session, secret.keyOf(session), intervalMillis, firstMillis);
    }
    long ticket = secret.ticket(hello.id(), session);
    tickets.put(session, ticket);
    return new Welcome(
        hello.nonce(), session, secret.keyOfId(hello.id()), intervalMillis, firstMillis, ticket);
  }
}
