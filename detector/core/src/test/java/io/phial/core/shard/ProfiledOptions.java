package io.phial.core.shard;

import io.phial.core.spec.Profile;
import java.util.List;

/** Gives a test's options other profiles. */
public final class ProfiledOptions {
  private ProfiledOptions() {}

  public static ShardOptions of(ShardOptions base, List<Profile> profiles) {
    return new ShardOptions(
        base.clientsMax(),
        base.tickNanos(),
        base.stallNanos(),
        base.suspectPhi(),
        base.deadPhi(),
        base.graceIntervals(),
        base.graceNanosMin(),
        base.reconnectGraceNanos(),
        base.learnIntervalNanosMax(),
        base.deadRetentionNanos(),
        profiles,
        base.silenceNanosMax());
  }
}
