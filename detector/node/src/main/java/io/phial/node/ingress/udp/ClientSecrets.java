package io.phial.node.ingress.udp;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Secret;
import io.vertx.core.Vertx;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the secrets of datagram clients and reloads {@code clients.secret-file}. Thread-safe. */
public final class ClientSecrets implements Supplier<SessionMasterSecret> {
  private static final Logger LOG = LoggerFactory.getLogger(ClientSecrets.class);
  private static final String RELOADS = "phial.clients.secret.reloads";

  private final String file;
  private volatile SessionMasterSecret current;
  private List<Secret> secrets;
  private boolean failing;

  /** Starts with the secrets that were read with the settings. */
  public ClientSecrets(NodeConfig.Clients config) {
    file = config.secretFile();
    secrets = Stream.concat(Stream.of(config.secret()), config.secretsAccepted().stream()).toList();
    current = combined(secrets);
  }

  @Override
  public SessionMasterSecret get() {
    return current;
  }

  /** Polls the file, if there is one. An unusable file leaves the secrets unchanged. */
  public void watch(Vertx vertx, Duration period, MeterRegistry meters) {
    Gauge.builder("phial.clients.secrets", () -> 1 + current.others().size()).register(meters);
    Counter changed = meters.counter(RELOADS, "result", "changed");
    Counter failed = meters.counter(RELOADS, "result", "failed");
    if (!file.isEmpty()) {
      poll(vertx, period, changed, failed);
    }
  }

  private void poll(Vertx vertx, Duration period, Counter changed, Counter failed) {
    vertx.setTimer(
        period.toMillis(),
        timer ->
            vertx
                .executeBlocking(() -> Secret.read(file, Secret.CLIENT_SECRETS_MAX), false)
                .onSuccess(found -> take(found, changed, failed))
                .onComplete(done -> poll(vertx, period, changed, failed)));
  }

  private void take(List<Secret> found, Counter changed, Counter failed) {
    if (found.isEmpty()) {
      failed.increment();
      if (!failing) {
        LOG.warn(
            "clients.secret-file {} must have 1 to {} lines of 32 to 128 hexadecimal digits;"
                + " keeping the current secrets",
            file,
            Secret.CLIENT_SECRETS_MAX);
      }
    } else if (!found.equals(secrets)) {
      secrets = found;
      current = combined(found);
      changed.increment();
      LOG.info("client secrets changed accepted={}", found.size());
    }
    failing = found.isEmpty();
  }

  private static SessionMasterSecret combined(List<Secret> all) {
    return hashed(all.get(0)).beside(all.stream().skip(1).map(ClientSecrets::hashed).toList());
  }

  // A configured secret may have any length, but the MAC key has a fixed length.
  private static SessionMasterSecret hashed(Secret configured) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(configured.bytes());
      return SessionMasterSecret.of(Arrays.copyOf(digest, SessionMasterSecret.BYTES));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
