package io.phial.chaos.benchmark.detectors;

import java.util.List;

/** The available detectors, with their display names. */
public enum DetectorKind {
  /** Phial's detector. Its threshold is phi. */
  PHIAL("phial"),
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
  public static final List<DetectorKind> PHI = List.of(PHIAL, NORMAL_PHI, EXPONENTIAL_PHI);

  private final String label;

  DetectorKind(String label) {
    this.label = label;
  }

  /** The name in every output. */
  public String label() {
    return label;
  }

  /** Creates one detector for each sender. */
  @FunctionalInterface
  public interface Fleet {
    /**
     * A detector that starts as if a beat had just come.
     *
     * @param intervalNanos the agreed time between beats, 1 or more
     */
    Detector detector(long intervalNanos, long nowNanos);
  }

  /** Returns the factory of this kind. */
  public Fleet fleet() {
    return switch (this) {
      case PHIAL -> PhialPhi::new;
      case NORMAL_PHI -> NormalPhi::new;
      case EXPONENTIAL_PHI -> ExponentialPhi::new;
      case CHEN -> (interval, now) -> new Chen(interval, now, Detector.WINDOW);
      case BERTIER -> Bertier::new;
      case TWO_WINDOW -> (interval, now) -> new Chen(interval, now, 1, Detector.WINDOW);
      case FIXED -> (interval, now) -> fixed(now);
    };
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
