package io.phial.node.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Locale;
import java.util.ResourceBundle;
import java.util.stream.Collectors;

/**
 * The meters of one node. Thread-safe.
 *
 * <p>Names start with {@code phial}, and {@code help.properties} describes each one. Keep tag
 * cardinality low. Never tag by client id: millions of series would stay in every scrape.
 */
public final class Metrics implements AutoCloseable {
  /** The content type of the Prometheus text format. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics gc = new JvmGcMetrics();

  /**
   * Creates the registry with meters of the JVM and the process.
   *
   * @param version of Phial, shown by {@code phial_build_info}
   * @param nodeId shown by {@code phial_build_info}
   */
  public Metrics(String version, String nodeId) {
    registry.config().meterFilter(new HelpFilter());
    // These cost nothing between scrapes, except for one listener call per garbage collection.
    for (MeterBinder binder :
        List.of(
            gc,
            new JvmMemoryMetrics(),
            new JvmThreadMetrics(),
            new ClassLoaderMetrics(),
            new ProcessorMetrics(),
            new FileDescriptorMetrics(),
            new UptimeMetrics())) {
      binder.bindTo(registry);
    }
    Gauge.builder("phial.build.info", () -> 1)
        .tag("version", version)
        .tag("node", nodeId)
        .register(registry);
  }

  /** Returns the registry for the node's meters. */
  public MeterRegistry registry() {
    return registry;
  }

  /** All meters as Prometheus text of {@link #CONTENT_TYPE}. May take milliseconds. */
  public String scrape() {
    return registry.scrape();
  }

  /** As {@link #scrape}, with only the worst expected group and without its name. */
  public String scrapeWithoutNames() {
    String start = "phial_group_spare_members{";
    List<String> lines = scrape().lines().toList();
    double worst =
        lines.stream()
            .filter(line -> line.startsWith(start))
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .min()
            .orElse(0);
    return lines.stream()
        .map(line -> line.startsWith(start) ? start + "group=\"(hidden)\"} " + worst : line)
        .distinct()
        .collect(Collectors.joining("\n", "", "\n"));
  }

  @Override
  public void close() {
    gc.close();
    registry.close();
  }

  /** Takes each meter's description from {@code help.properties}. */
  private static final class HelpFilter implements MeterFilter {
    private final ResourceBundle help =
        ResourceBundle.getBundle("io.phial.node.metrics.help", Locale.ROOT);

    @Override
    public Meter.Id map(Meter.Id id) {
      String key = id.getName().replace('.', '_');
      if (!help.containsKey(key)) {
        return id;
      }
      return new Meter.Id(
          id.getName(), Tags.of(id.getTags()), id.getBaseUnit(), help.getString(key), id.getType());
    }
  }
}
