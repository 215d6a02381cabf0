package io.phial.core.registry;

import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import org.jspecify.annotations.Nullable;

/**
 * Holds a shard's arrival models, one per {@link RowFlags#cohort}. Clients of the same model share
 * loss and lateness statistics. Models are created on first use.
 */
final class CohortModels {
  /** Maximum number of models. */
  static final int COUNT = (ClientSpec.PROFILE_MAX + 1) * 4;

  private final Profiles profiles;
  private final @Nullable CalibratedModel[] models = new CalibratedModel[COUNT];

  CohortModels(Profiles profiles) {
    this.profiles = profiles;
  }

  /** The model of a client with these flags. */
  CalibratedModel model(int flags) {
    int cohort = RowFlags.cohort(flags);
    CalibratedModel model = models[cohort];
    return model == null ? create(cohort) : model;
  }

  private CalibratedModel create(int cohort) {
    double suspectPhi = profiles.of(RowFlags.profileOfCohort(cohort)).suspectPhi();
    PhiOptions options =
        PhiOptions.defaults().withLearnPhi(suspectPhi).withAnchored((cohort & 1) != 0);
    CalibratedModel model = new CalibratedModel(options, new CohortStatistics(options));
    models[cohort] = model;
    return model;
  }
}
