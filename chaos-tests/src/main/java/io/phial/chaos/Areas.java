package io.phial.chaos;

import io.phial.chaos.broker.BrokerArea;
import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.clients.ClientsArea;
import io.phial.chaos.container.KubernetesArea;
import io.phial.chaos.job.JobArea;
import io.phial.chaos.membership.MembershipArea;
import io.phial.chaos.outage.OutageArea;
import io.phial.chaos.phi.PhiArea;
import io.phial.chaos.security.SecurityArea;
import io.phial.chaos.view.ViewArea;
import io.phial.chaos.watcher.WatcherArea;
import java.util.List;
import java.util.stream.Collectors;

/** All areas, in measurement order. */
final class Areas {
  static final List<Area> ALL =
      List.of(
          new JobArea(),
          new PhiArea(),
          new MembershipArea(),
          new ViewArea(),
          new OutageArea(),
          new ClientsArea(),
          new BrokerArea(),
          new WatcherArea(),
          new SecurityArea(),
          new KubernetesArea());

  private Areas() {}

  /**
   * Returns the named areas in registry order, or all areas if no name is given. Skips areas
   * without a selected claim.
   *
   * @throws IllegalArgumentException when a name is unknown, or no claim is wanted
   */
  static List<Area> named(List<String> names, Plan plan) {
    for (String name : names) {
      if (ALL.stream().noneMatch(area -> area.name().equals(name))) {
        String known = ALL.stream().map(Area::name).collect(Collectors.joining(", "));
        throw new IllegalArgumentException("AREA must be one of " + known + ", was " + name);
      }
    }
    List<Area> chosen =
        ALL.stream()
            .filter(area -> names.isEmpty() || names.contains(area.name()))
            .filter(area -> area.claims(plan).stream().anyMatch(plan::wants))
            .toList();
    if (chosen.isEmpty()) {
      throw new IllegalArgumentException("--only matches no claim, was " + plan.only());
    }
    return chosen;
  }
}
