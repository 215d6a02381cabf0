package io.phial.spring;

import io.phial.client.ConnectionStatusListener;
import io.phial.client.Phial;
import io.phial.client.access.DaemonThreads;
import io.phial.client.watch.PhialWatcher;
import io.phial.common.PrintableText;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Talks to Phial on a thread of its own, so that no problem with Phial reaches the application. */
final class Reporter {
  static final Log LOG = LogFactory.getLog("io.phial.spring");

  private final Environment environment;
  private final boolean isOnByDefault;
  private final SpringApplication application;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("phial-spring"));
  private final Set<String> failing = new HashSet<>();
  private volatile @Nullable Phial client;
  private @Nullable PhialWatcher watcher;

  Reporter(Environment environment, boolean isOnByDefault, SpringApplication application) {
    this.environment = environment;
    this.isOnByDefault = isOnByDefault;
    this.application = application;
  }

  void start(ApplicationContext context) {
    submit(() -> connect(context));
  }

  private void connect(ApplicationContext context) throws Exception {
    PhialProperties properties = properties();
    if (properties == null || thread.isShutdown()) {
      return;
    }
    var availability = context.getBeanProvider(ApplicationAvailability.class).getIfUnique();
    boolean isReactive = application.getWebApplicationType() == WebApplicationType.REACTIVE;
    var check = new LivenessCheck(environment, availability, properties, isReactive);
    Phial.Builder builder = builder(properties, "").healthyWhen(check);
    Integer failures = properties.failures();
    Phial phial = (failures == null ? builder : builder.failures(failures)).connect();
    client = phial;
    LOG.info("Reporting to Phial as " + phial.id() + ", " + properties);
    monitor("phial.nodes (the heartbeat port, usually 7070)", () -> phial.status().problem());
    if (properties.watch() != null) {
      PhialWatcher events =
          properties.withCredentials(PhialWatcher.builder()).connect(properties.apis());
      watcher = events;
      events.onChange(
          properties.watch(),
          change -> {
            if (!change.id().equals(phial.id())) {
              context.publishEvent(change);
            }
          });
      monitor("phial.watch-nodes (the http.port of the nodes)", () -> events.status().problem());
    }
    if (ClassUtils.isPresent(
        "io.micrometer.core.instrument.MeterRegistry", Reporter.class.getClassLoader())) {
      PhialMetrics.register(context, phial, watcher);
    }
  }

  void fail(Throwable failure) {
    stop(
        client == null ? 10_000 : 2_000, // a cold JVM on a busy machine needs seconds to connect
        () -> {
          PhialProperties properties = client == null ? properties() : null;
          if (properties != null) {
            // A second copy that fails must not make the one that holds the port DEAD.
            boolean isDuplicate =
                !environment.containsProperty("local.server.port")
                    && LivenessCheck.isListening(environment, fixedPort());
            String suffix = isDuplicate ? "-duplicate" : "";
            client = builder(properties, suffix).healthyWhen(() -> false).connect();
          }
          if (client != null) {
            client.gone(failure);
          }
        });
  }

  void leave() {
    boolean isAway = client != null && !client.status().problem().isEmpty();
    stop(
        isAway ? 50 : 1000,
        () -> {
          if (client != null) {
            if (client.status().registrations() == 0) {
              // Closing before the first check has passed would report a failure.
              client.awaitRegistered(Duration.ofMillis(500));
            }
            client.close();
          }
        });
  }

  private void stop(long waitMillisMax, Phial.Work<Exception> report) {
    synchronized (this) {
      if (thread.isShutdown()) {
        return;
      }
      submit(() -> {
        if (watcher != null) {
          watcher.close();
        }
        report.run();
      });
      thread.shutdown();
    }
    try {
      if (!thread.awaitTermination(waitMillisMax, TimeUnit.MILLISECONDS)) {
        LOG.warn("Phial has not confirmed that this application ends; not waiting for it");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void submit(Phial.Work<Exception> work) {
    if (thread.isShutdown()) {
      return;
    }
    thread.execute(() -> {
      try {
        work.run();
      } catch (Exception | LinkageError e) {
        LOG.error("Cannot use Phial; check the phial.* properties", e);
      }
    });
  }

  private synchronized void monitor(String property, Supplier<String> status) {
    if (thread.isShutdown()) {
      return;
    }
    Runnable logChange =
        () -> {
          String problem = status.get();
          if (!problem.isEmpty() && failing.add(property)) {
            LOG.warn("No contact with Phial at " + property + ": " + problem);
          } else if (problem.isEmpty() && failing.remove(property)) {
            LOG.info("In contact with Phial at " + property);
          }
        };
    var _ = thread.scheduleWithFixedDelay(logChange, 5, 5, TimeUnit.SECONDS);
  }

  /** Returns null if the starter is off. */
  private @Nullable PhialProperties properties() {
    if (!environment.getProperty("phial.enabled", Boolean.class, isOnByDefault)) {
      return null;
    }
    PhialProperties properties =
        Binder.get(environment).bindOrCreate("phial", PhialProperties.class);
    if (properties.nodes().isEmpty()) {
      LOG.warn("Phial does not watch this application: set phial.nodes, or phial.enabled=false");
      return null;
    }
    return properties;
  }

  private Phial.Builder builder(PhialProperties properties, String idSuffix) {
    return properties
        .withCredentials(Phial.builder().listener(new ConnectionStatusListener() {}))
        .nodes(properties.nodes().toArray(String[]::new))
        .id((properties.id() == null ? defaultId() : properties.id()) + idSuffix);
  }

  /** Prefers the port to the pid, so that a restart replaces the DEAD client. */
  private String defaultId() {
    String name = environment.getProperty("spring.application.name", "application");
    String instance = fixedPort() > 0 ? "-" + fixedPort() : "-pid" + ProcessHandle.current().pid();
    return PrintableText.masked(name + "/" + hostName() + instance, '_').replace(' ', '_');
  }

  private int fixedPort() {
    boolean isWeb = application.getWebApplicationType() != WebApplicationType.NONE;
    return isWeb ? environment.getProperty("server.port", Integer.class, 8080) : 0;
  }

  private String hostName() {
    try {
      String name = environment.getProperty("HOSTNAME");
      return name == null ? InetAddress.getLocalHost().getHostName() : name;
    } catch (UnknownHostException e) {
      // The JDK's message starts with the name that it could not resolve.
      return String.valueOf(e.getMessage()).replaceFirst(":.*", "");
    }
  }
}
