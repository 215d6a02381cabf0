package io.phial.core.registry;

import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import io.phial.core.phi.RecentRuns;
import io.phial.core.wire.ClientIds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds all that one client of a shard can do to the verdict of another: the arrival model of each
 * {@link RowFlags#cohort}, the zones, and the counts of silent clients.
 *
 * <p>Under access control, each {@linkplain ClientIds#tenant tenant} has its own, until its last
 * client is removed. Tenants that find no room share theirs only with each other. On an open node,
 * all clients share them.
 */
final class TenantTable {
  private static final int COHORTS = (ClientSpec.PROFILE_MAX + 1) * 4;

  /** A tenant without a model is small, so many more of them fit. */
  static final int TENANTS_PER_MODEL = 16;

  /** A tenant gets another model while it has less than this multiple of the free ones. */
  private static final int MODEL_MULTIPLE = 4;

  /** A row stores the number of its zone in one byte; 0 means no zone. */
  static final int ZONES_MAX = 255;

  /** A tenant gets this many zones even if the shard has {@link #SHARD_ZONES_MAX} already. */
  static final int ZONES_GUARANTEED = 8;

  static final int SHARD_ZONES_MAX = 4096;

  /** The clients of one tenant that have named the same zone. */
  static final class Zone {
    final String name;
    final CommonCauseDetector detector;
    private int members;

    private Zone(String name, CommonCauseDetector detector) {
      this.name = name;
      this.detector = detector;
    }
  }

  private static final class Tenant {
    final String name;
    final @Nullable CalibratedModel[] models = new CalibratedModel[COHORTS];
    final @Nullable CommonCauseDetector[] detectors = new CommonCauseDetector[COHORTS];

    /** By number, less one. Null where a number is vacant. */
    final List<@Nullable Zone> zones = new ArrayList<>();

    int members;
    int ownModels;

    Tenant(String name) {
      this.name = name;
    }
  }

  private final Profiles profiles;
  private final SharedCapacity capacity;
  private final RecentRuns recentRuns = new RecentRuns();
  private final Map<String, Tenant> byName = new HashMap<>();

  /** Has the ids without a slash, and all others on an open node. */
  private final Tenant unnamed = new Tenant("");

  private final Tenant overflow = new Tenant("");

  /** Stays empty on an open node. */
  private @Nullable Tenant[] byRow = new Tenant[0];

  private int ownModels;
  private int zones;
  private long zonesRefused;

  TenantTable(Profiles profiles, SharedCapacity capacity) {
    this.profiles = profiles;
    this.capacity = capacity;
  }

  /** Whether the node has access control. */
  boolean areApart() {
    return capacity.tenantCohortsMax() > 0;
  }

  /** Whether a client is counted with those of other holders, whose number it must not learn. */
  boolean isWithStrangers(int row) {
    return areApart() && of(row).name.isEmpty();
  }

  void add(int row, String id) {
    String name = areApart() ? ClientIds.tenant(id) : "";
    if (!name.isEmpty()) {
      boolean fits =
          byName.containsKey(name)
              || byName.size() < TENANTS_PER_MODEL * capacity.tenantCohortsMax();
      put(row, fits ? byName.computeIfAbsent(name, Tenant::new) : overflow);
      of(row).members++;
    }
  }

  void moved(int from, int to) {
    if (of(from) != unnamed) {
      put(to, of(from));
      byRow[from] = null;
    }
  }

  /** Removes a client that has left its zone. */
  void remove(int row) {
    Tenant tenant = of(row);
    if (tenant != unnamed) {
      byRow[row] = null;
      if (--tenant.members == 0 && byName.remove(tenant.name, tenant)) {
        ownModels -= tenant.ownModels;
      }
    }
  }

  private void put(int row, Tenant tenant) {
    if (row >= byRow.length) {
      byRow = Arrays.copyOf(byRow, row + row / 8 + 1024);
    }
    byRow[row] = tenant;
  }

  private Tenant of(int row) {
    Tenant tenant = row < byRow.length ? byRow[row] : null;
    return tenant == null ? unnamed : tenant;
  }

  /** Prepares the model and the counts for a client that is new or has a new spec. */
  void join(int row, int cohort) {
    Tenant tenant = of(row);
    if (tenant.detectors[cohort] == null) {
      tenant.detectors[cohort] = newDetector(tenant, RowFlags.profileOfCohort(cohort));
    }
    if (model(tenant, cohort) == overflow.models[cohort]) {
      capacity.onNoTenantCohort();
    }
  }

  /** Returns the model of the client with this row and these flags. */
  CalibratedModel model(int row, int flags) {
    return model(of(row), RowFlags.cohort(flags));
  }

  private CalibratedModel model(Tenant tenant, int cohort) {
    CalibratedModel model = tenant.models[cohort];
    if (model == null) {
      model = newModel(tenant, cohort);
      tenant.models[cohort] = model;
    }
    return model;
  }

  private CalibratedModel newModel(Tenant tenant, int cohort) {
    if (!tenant.name.isEmpty()) {
      if (tenant.ownModels >= MODEL_MULTIPLE * (capacity.tenantCohortsMax() - ownModels)) {
        return model(overflow, cohort);
      }
      tenant.ownModels++;
      ownModels++;
    }
    double suspectPhi = profiles.of(RowFlags.profileOfCohort(cohort)).suspectPhi();
    PhiOptions options =
        PhiOptions.defaults().withLearnPhi(suspectPhi).withAnchored((cohort & 1) != 0);
    return new CalibratedModel(options, new CohortStatistics(options, recentRuns));
  }

  /** Returns the counts of the cohort that a client has joined. */
  CommonCauseDetector detector(int row, int cohort) {
    return Objects.requireNonNull(of(row).detectors[cohort]);
  }

  private CommonCauseDetector newDetector(Tenant tenant, int profile) {
    return new CommonCauseDetector(profiles.of(profile).suspectPhi(), tenant.name.isEmpty());
  }

  /** Adds a client to a zone and returns the zone's number, or 0 if there is no room for it. */
  int enterZone(int row, String name) {
    if (name.isEmpty()) {
      return 0;
    }
    List<@Nullable Zone> own = of(row).zones;
    for (int i = 0; i < own.size(); i++) {
      Zone zone = own.get(i);
      if (zone != null && zone.name.equals(name)) {
        zone.members++;
        return i + 1;
      }
    }
    int vacant = own.contains(null) ? own.indexOf(null) : own.size();
    if (vacant >= (zones < SHARD_ZONES_MAX ? ZONES_MAX : ZONES_GUARANTEED)) {
      zonesRefused++;
      return 0;
    } else if (vacant == own.size()) {
      own.add(null);
    }
    // Zones mix profiles, so they use the threshold of the default profile.
    Zone zone = new Zone(name, newDetector(of(row), 0));
    zone.members++;
    zones++;
    own.set(vacant, zone);
    return vacant + 1;
  }

  void leaveZone(int row, int number) {
    Zone zone = zone(row, number);
    if (zone != null && --zone.members == 0) {
      of(row).zones.set(number - 1, null);
      zones--;
    }
  }

  @Nullable Zone zone(int row, int number) {
    return number == 0 ? null : of(row).zones.get(number - 1);
  }

  /** Returns how often there was no room for a client's zone. */
  long zonesRefused() {
    return zonesRefused;
  }
}
