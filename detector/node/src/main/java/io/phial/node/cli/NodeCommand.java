package io.phial.node.cli;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.NodeHandle;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.PrivateFiles;
import io.phial.node.config.Settings;
import io.phial.node.config.SettingsSource;
import io.phial.node.config.StartException;
import io.phial.node.config.StateDirectory;
import io.phial.node.config.Version;
import io.phial.node.logging.Logging;
import io.vertx.core.Future;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Runs a node until it receives a stop signal. */
@Command(
    name = "node",
    description = "Run a node until SIGTERM or Ctrl-C.",
    footer = {
      "",
      "All settings, their defaults and environment names: docs/reference/settings.md."
    })
final class NodeCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(NodeCommand.class);

  private final Map<String, String> environment;
  private final Function<NodeConfig, NodeHandle> factory;
  private final StopSignals signals;

  @Mixin private ConfigFlags flags = new ConfigFlags();
  @Spec private CommandSpec spec;

  NodeCommand(
      Map<String, String> environment,
      Function<NodeConfig, NodeHandle> factory,
      StopSignals signals) {
    this.environment = environment;
    this.factory = factory;
    this.signals = signals;
  }

  @Override
  public Integer call() throws ConfigException, InterruptedException {
    SettingsSource source = flags.source(environment);
    ConfigLoader.Loaded loaded = source.latest();
    NodeConfig config = loaded.config();
    if (loaded.isDefault(Settings.NODE_DATA_DIR) && config.get(Settings.NODE_DATA_DIR).isEmpty()) {
      throw new ConfigException(
          List.of(
              "node.data-dir must be set, because this user has no home directory;"
                  + " give a directory, or none to save nothing"));
    }
    // Tools such as logrotate send it to ask a server to read its files again.
    signals.onHangUp(() -> {
      LOG.info("got SIGHUP, so this node reads its receivers and expectations again");
      source.ask();
    });
    signals.install(config.get(Settings.NODE_STOP_TIMEOUT).toMillis());
    // Bypass the lock in System.err, since only one thread writes the log.
    OutputStream err = new FileOutputStream(FileDescriptor.err);
    try (Logging logging = Logging.configure(config.log(), err)) {
      LOG.atInfo()
          .addKeyValue("version", Version.text())
          .addKeyValue("id", config.node().id())
          .addKeyValue("cluster", config.get(Settings.CLUSTER_NAME))
          .log("node starting");
      loaded.warnings().forEach(LOG::warn);
      if (config.delivery().receivers().isEmpty()) {
        LOG.warn("alerts.receivers is empty, so alerts show only on the dashboard and in the API");
      }
      prepareDataDirectory(loaded);
      return run(config, source, logging);
    } finally {
      signals.finished();
    }
  }

  private static void prepareDataDirectory(ConfigLoader.Loaded loaded) {
    String directory = loaded.config().get(Settings.NODE_DATA_DIR);
    Secret secret = loaded.config().clients().secret();
    try {
      // With a new secret, a restarted node would reject the beats of the clients it restores.
      if (secret.isGenerated() && !directory.isEmpty()) {
        Path prepared = PrivateFiles.prepareDataDirectory(Path.of(directory));
        KeyFiles.addClientSecret(prepared.resolve(PrivateFiles.SAVED_SECRET), secret.bytes());
      }
      StateDirectory.mark(loaded);
    } catch (IOException e) {
      LOG.warn("cannot write to node.data-dir: {}", e.toString());
    } catch (StartException e) {
      // The start fails for the same reason, and reports it.
    }
  }

  private int run(NodeConfig config, SettingsSource source, Logging logging)
      throws InterruptedException {
    NodeHandle node;
    try {
      node = factory.apply(config);
    } catch (RuntimeException e) {
      LOG.error("cannot create the node", e);
      return Main.FAILED;
    }
    node.follow(source);
    node.drainRequested().onSuccess(nothing -> signals.request());
    Future<Void> started = node.start();
    started.onFailure(cause -> signals.request());
    started.onSuccess(nothing -> LOG.debug("node started"));
    if (awaitStart(started)) {
      logReady(config, node.info());
      // Write the ready line before the first event.
      logging.flush();
      runUntilStop(config, node);
    }
    // Read it first, because the stop makes an unfinished start fail.
    Throwable cause = started.cause();
    boolean isStopped = stop(config, node);
    if (cause instanceof StartException) {
      LOG.error("node cannot start: {}", cause.getMessage());
    } else if (cause != null) {
      LOG.error("node failed", cause);
    }
    return cause == null && isStopped ? Main.OK : Main.FAILED;
  }

  /** Waits until startup ends or a stop is requested. Returns true if the node started. */
  private boolean awaitStart(Future<Void> started) throws InterruptedException {
    CountDownLatch either = new CountDownLatch(1);
    started.onComplete(done -> either.countDown());
    while (!signals.isRequested()) {
      if (either.await(20, TimeUnit.MILLISECONDS)) {
        return started.succeeded();
      }
    }
    return false;
  }

  private void runUntilStop(NodeConfig config, NodeHandle node) throws InterruptedException {
    if (!config.get(Settings.EVENTS_PRINT)) {
      signals.await();
      return;
    }
    try (EventPrinter printer = new EventPrinter(node.events(), spec.commandLine().getOut())) {
      printer.start();
      signals.await();
    }
  }

  private static void logReady(NodeConfig config, NodeInfo info) {
    String dataDir = config.get(Settings.NODE_DATA_DIR);
    LOG.atInfo()
        .addKeyValue("id", info.id())
        .addKeyValue("cluster", config.get(Settings.CLUSTER_NAME))
        .addKeyValue("view", config.cluster().view().name().toLowerCase(Locale.ROOT))
        .addKeyValue("gossip", info.gossip())
        .addKeyValue("tcp", Objects.toString(info.tcp(), "off"))
        .addKeyValue("udp", Objects.toString(info.udp(), "off"))
        .addKeyValue("http", Objects.toString(info.http(), "off"))
        .addKeyValue("data", dataDir.isEmpty() ? "none" : dataDir)
        .addKeyValue("page", (config.publicUrl().isEmpty() ? info.url() : config.publicUrl()) + "/")
        .log("node ready");
  }

  private static boolean stop(NodeConfig config, NodeHandle node) throws InterruptedException {
    LOG.info("node stopping");
    long millisMax = config.get(Settings.NODE_STOP_TIMEOUT).toMillis();
    try {
      node.stop().toCompletionStage().toCompletableFuture().get(millisMax, TimeUnit.MILLISECONDS);
      LOG.info("node stopped");
      return true;
    } catch (TimeoutException e) {
      LOG.error(
          "node stop took longer than node.stop-timeout of {}",
          DurationText.exact(config.get(Settings.NODE_STOP_TIMEOUT)));
    } catch (ExecutionException e) {
      LOG.error("node stop failed", e.getCause());
    }
    return false;
  }
}
