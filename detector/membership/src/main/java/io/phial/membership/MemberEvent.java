package io.phial.membership;

import org.jspecify.annotations.Nullable;

/**
 * A member that is new to a handler, or whose state or metadata has changed. Immutable.
 *
 * @param member the member now
 * @param previous what this handler was last told about it; null if nothing
 */
public record MemberEvent(Member member, @Nullable Member previous) {}
