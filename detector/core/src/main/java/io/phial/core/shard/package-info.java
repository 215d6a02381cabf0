/**
 * The clients of one shard and their verdicts. Start at {@code Shard}: it keeps the rows in {@code
 * ClientTable}, takes beats through {@code BeatHandler}, and lets {@code ClientJudge} decide.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.shard;
