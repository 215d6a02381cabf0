package io.phial.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.client.ConnectionStatus;
import io.phial.client.Phial;
import io.phial.client.watch.PhialWatcher;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** The only class that needs Micrometer, which an application may lack. */
final class PhialMetrics {
  private PhialMetrics() {}

  static void register(ApplicationContext context, Phial client, @Nullable PhialWatcher watcher) {
    MeterRegistry registry = context.getBeanProvider(MeterRegistry.class).getIfUnique();
    if (registry == null) {
      return;
    }
    Predicate<ConnectionStatus> isWell = now -> now.registered() && now.problem().isEmpty();
    registry.gauge("phial.client.connected", client, c -> isWell.test(c.status()) ? 1 : 0);
    FunctionCounter.builder("phial.client.beats", client, c -> (double) c.status().beats())
        .register(registry);
    FunctionCounter.builder(
            "phial.client.acknowledged", client, c -> (double) c.status().acknowledged())
        .register(registry);
    if (watcher != null) {
      registry.gauge("phial.watcher.connected", watcher, w -> w.status().connected() ? 1 : 0);
    }
  }
}
