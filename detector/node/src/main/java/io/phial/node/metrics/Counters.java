package io.phial.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Locale;
import java.util.function.Supplier;

/** The base of classes that declare the counters of one component as fields. Thread-safe. */
public abstract class Counters {
  /** Where the counters are registered. */
  protected final MeterRegistry registry;

  private final String prefix;
  private final Tags tags;

  /** Takes the start of every name, and the keys and values of the tags that all counters have. */
  protected Counters(MeterRegistry registry, String prefix, String... tags) {
    this.registry = registry;
    this.prefix = prefix;
    this.tags = Tags.of(tags);
  }

  /** Registers a counter, or returns the one that has this name and these tags. */
  protected final Counter counter(String name, String... moreTags) {
    return registry.counter(prefix + name, tags.and(moreTags));
  }

  /** Registers a gauge. */
  public final void gauge(String name, Supplier<Number> value, String... moreTags) {
    Gauge.builder(prefix + name, value).tags(tags.and(moreTags)).register(registry);
  }

  /** Returns a constant as the value of a tag. */
  protected static String tag(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
