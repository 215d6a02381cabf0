package io.phial.chaos.detectors;

import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import java.util.List;

/** The available detectors, with their display names. */
public enum DetectorKind {
  /** Phial's detector. Its threshold is phi. */
  CALIBRATED_PHI("calibrated-phi"),
  /** Hayashibara 2004; the threshold is phi. */
  NORMAL_PHI("normal-phi"),
  /** As Cassandra; the threshold is phi. */
  EXPONENTIAL_PHI("exponential-phi"),
  /** Chen 2002 (NFD-E); the threshold is the margin in seconds. */
  CHEN("chen"),
  /** Bertier 2002; the threshold multiplies the paper's margin. */
  BERTIER("bertier"),
  /** Tomsic 2015; the threshold is the margin in seconds. */
  TWO_WINDOW("2w-fd"),
  /** A fixed timeout; the threshold is the silence in seconds. */
  FIXED("fixed");

  /** All detectors but Phial's. */
  public static final List<DetectorKind> CLASSIC = List.of(values()).subList(1, values().length);

  /** The detectors whose threshold is a phi. */
  public static final List<DetectorKind> PHI = List.of(CALIBRATED_PHI, NORMAL_PHI, EXPONENTIAL_PHI);

  private final String label;

  DetectorKind(String label) {
    this.label = label;
  }

  /** The name in every output. */
  public String label() {
    return label;
  }

  /** Creates detectors that may share statistics. Not thread-safe. */
  @FunctionalInterface
  public interface Fleet {
    /**
     * A detector that starts as if a beat had just come.
     *
     * @param intervalNanos the agreed time between beats, 1 or more
     */
    Detector detector(long intervalNanos, long nowNanos);
  }

  /**
   * Creates a fleet of this kind.
   *
   * @param suspectThreshold 0.5 to 16; used only by the calibrated detector, which does not learn
   *     from suspected clients
   */
  public Fleet fleet(double suspectThreshold) {
    return switch (this) {
      case CALIBRATED_PHI -> calibrated(PhiOptions.defaults().withLearnPhi(suspectThreshold));
      case NORMAL_PHI -> NormalPhi::new;
      case EXPONENTIAL_PHI -> ExponentialPhi::new;
      case CHEN -> (interval, now) -> new Chen(interval, now, Detector.WINDOW);
      case BERTIER -> Bertier::new;
      case TWO_WINDOW -> (interval, now) -> new Chen(interval, now, 1, Detector.WINDOW);
      case FIXED -> (interval, now) -> fixed(now);
    };
  }

  private static Fleet calibrated(PhiOptions options) {
    CalibratedModel model = new CalibratedModel(options, new CohortStatistics(options));
    return (interval, now) -> new CalibratedPhi(model, options.learnPhi(), interval, now);
  }

  private static Detector fixed(long nowNanos) {
    return new Detector(nowNanos) {
      @Override
      public long deadlineNanos(double threshold) {
        return after(threshold * SECOND_NANOS);
      }
    };
  }
}
