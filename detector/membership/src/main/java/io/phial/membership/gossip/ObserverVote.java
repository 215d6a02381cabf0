package io.phial.membership.gossip;

import io.phial.membership.wire.AccusationKind;
import org.jspecify.annotations.Nullable;

/**
 * An observer's latest vote on a subject.
 *
 * @param kind the evidence for an accusation; null for a vouch
 * @param incarnation the subject's incarnation
 * @param phi the observer's own suspicion
 * @param sequence the last beat that it heard
 * @param atNanos when this node received the vote
 */
record ObserverVote(
    @Nullable AccusationKind kind, long incarnation, double phi, long sequence, long atNanos) {
  boolean isVouch() {
    return kind == null;
  }

  boolean isRefused() {
    return kind == AccusationKind.REFUSED;
  }
}
