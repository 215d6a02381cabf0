/**
 * Tells an application which of its peers are alive. Start at {@link
 * io.phial.membership.Membership}.
 */
@org.jspecify.annotations.NullMarked
package io.phial.membership;
