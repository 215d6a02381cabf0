/**
 * The phi accrual detector as a library, and the values that the SDK shares with the nodes. This is
 * the only supported package of {@code phial-core}.
 */
@org.jspecify.annotations.NullMarked
package io.phial;
