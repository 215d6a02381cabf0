package io.phial.core.registry;

import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import io.phial.core.phi.RecentRuns;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds a shard's arrival models, one per {@link RowFlags#cohort}. Clients of the same model share
 * loss and lateness statistics. Models are created on first use.
 *
 * <p>Up to {@link SharedCapacity#tenantCohortsMax} further models belong to one tenant each, until
 * their last client is removed. Tenants that find no room share models only with each other.
 */
final class CohortModels {
  /** Number of cohorts, not counting those of tenants. */
  static final int COUNT = (ClientSpec.PROFILE_MAX + 1) * 4;

  /** Stands for all tenants that found no room. No tenant's name has a slash. */
  private static final String OVERFLOW = "/";

  private final Profiles profiles;
  private final ClientTable clients;
  private final @Nullable CalibratedModel[] models = new CalibratedModel[COUNT];
  private final RecentRuns recentRuns = new RecentRuns();
  private final Map<Key, TenantCohort> byTenant = new HashMap<>();

  /** Stays empty unless tenants are kept apart. */
  private @Nullable TenantCohort[] byRow = new TenantCohort[0];

  private record Key(String tenant, int cohort) {}

  private static final class TenantCohort {
    final Key key;
    final CalibratedModel model;
    int members;

    TenantCohort(Key key, CalibratedModel model) {
      this.key = key;
      this.model = model;
    }
  }

  CohortModels(Profiles profiles, ClientTable clients) {
    this.profiles = profiles;
    this.clients = clients;
  }

  /** The model of the client with this row and these flags. */
  CalibratedModel model(int row, int flags) {
    TenantCohort own = ofRow(row);
    if (own != null) {
      return own.model;
    }
    int cohort = RowFlags.cohort(flags);
    CalibratedModel model = models[cohort];
    if (model == null) {
      model = create(cohort);
      models[cohort] = model;
    }
    return model;
  }

  /** Chooses the model of a client that is new or has a new spec. */
  void assign(int row) {
    String tenant = clients.separateTenant(row);
    if (tenant.isEmpty()) {
      return;
    }
    Key key = new Key(tenant, RowFlags.cohort(clients.records().flags(row)));
    if (!byTenant.containsKey(key) && byTenant.size() >= clients.capacity().tenantCohortsMax()) {
      clients.capacity().onNoTenantCohort();
      key = new Key(OVERFLOW, key.cohort());
    }
    put(row, byTenant.computeIfAbsent(key, k -> new TenantCohort(k, create(k.cohort()))));
  }

  void moved(int from, int to) {
    TenantCohort own = ofRow(from);
    if (own != null) {
      put(to, own);
      remove(from);
    }
  }

  void remove(int row) {
    TenantCohort own = ofRow(row);
    if (own != null) {
      byRow[row] = null;
      if (--own.members == 0) {
        byTenant.remove(own.key);
      }
    }
  }

  private void put(int row, TenantCohort cohort) {
    // Join first, so that a lone client that registers again keeps its statistics.
    cohort.members++;
    remove(row);
    if (row >= byRow.length) {
      byRow = Arrays.copyOf(byRow, row + row / 8 + 1024);
    }
    byRow[row] = cohort;
  }

  private @Nullable TenantCohort ofRow(int row) {
    return row < byRow.length ? byRow[row] : null;
  }

  private CalibratedModel create(int cohort) {
    double suspectPhi = profiles.of(RowFlags.profileOfCohort(cohort)).suspectPhi();
    PhiOptions options =
        PhiOptions.defaults().withLearnPhi(suspectPhi).withAnchored((cohort & 1) != 0);
    return new CalibratedModel(options, new CohortStatistics(options, recentRuns));
  }
}
