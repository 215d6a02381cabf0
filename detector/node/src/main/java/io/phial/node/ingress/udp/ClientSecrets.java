package io.phial.node.ingress.udp;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.Secret;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.PrivateFiles;
import io.phial.node.sockets.Reloader;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Vertx;
import java.io.IOException;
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

  private final String file;
  private volatile SessionMasterSecret current;
  private List<Secret> secrets;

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
    Reloader reloader = new Reloader(meters, "phial.clients.secret.reloads", "clients.secret-file");
    if (!file.isEmpty()) {
      reloader.start(vertx, period, () -> vertx.executeBlocking(this::reload, false));
    }
  }

  private synchronized boolean reload() throws IOException {
    List<Secret> found = PrivateFiles.readKeys(file, PrivateFiles.CLIENT_SECRETS_MAX);
    if (found.isEmpty()) {
      throw new IOException(
          "it must have 1 to "
              + PrivateFiles.CLIENT_SECRETS_MAX
              + " lines of 32 to 128 hexadecimal digits");
    }
    boolean isChange = !found.equals(secrets);
    if (isChange) {
      secrets = found;
      current = combined(found);
      LOG.info("client secrets changed accepted={}", found.size());
    }
    return isChange;
  }

  private static SessionMasterSecret combined(List<Secret> all) {
    return hashed(all.get(0)).beside(all.stream().skip(1).map(ClientSecrets::hashed).toList());
  }

  // A configured secret may have any length, but the MAC key has a fixed length.
  private static SessionMasterSecret hashed(Secret configured) {
    return SessionMasterSecret.of(Arrays.copyOf(configured.digest(), SessionMasterSecret.BYTES));
  }
}
