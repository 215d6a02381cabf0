package io.phial.node.config;

import io.phial.common.Secret;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entries that are applied together. A set owns what it has applied, and only it can prune
 * that. Immutable.
 *
 * @param name empty for entries that belong to no set
 */
public record DeclaredSet(
    String name, List<DeclaredExpectation> expectations, List<RecurringMute> mutes) {
  /** The set of the nodes' settings. No file can have this name. */
  public static final String SETTINGS = "(settings)";

  /** What a name must be. */
  public static final String NAME_RULE = "1 to 64 characters of A-Z a-z 0-9 . _ / -";

  /** Copies the lists. */
  public DeclaredSet {
    expectations = List.copyOf(expectations);
    mutes = List.copyOf(mutes);
  }

  /** Returns whether a file may give its set this name. */
  public static boolean isName(String text) {
    return text.matches("[\\w./-]{1,64}");
  }

  /**
   * Returns a copy with the secrets that its files hold. Blocks.
   *
   * @param locate returns the path of an entry's {@code secret-file}, or null to leave it unread
   */
  public DeclaredSet withSecrets(
      Function<DeclaredExpectation, @Nullable Path> locate, List<String> problems) {
    List<DeclaredExpectation> all = new ArrayList<>();
    Map<Secret, String> jobsBySecret = new HashMap<>();
    for (DeclaredExpectation one : expectations) {
      try {
        Path file = one.secretFile().isEmpty() ? null : locate.apply(one);
        DeclaredExpectation read = file == null ? one : one.withSecretFrom(file);
        boolean isPing =
            read.expectation().schedule() != null
                && !read.secret().isEmpty()
                && !read.keepsSecret();
        String other = isPing ? jobsBySecret.putIfAbsent(read.secret(), read.id()) : null;
        if (other != null) {
          throw new IllegalArgumentException(
              "each job needs its own secret, but " + other + " has the same");
        }
        all.add(read);
      } catch (IllegalArgumentException e) {
        problems.add(one.place().describe(one.id() + ": " + e.getMessage()));
      }
    }
    return new DeclaredSet(name, all, mutes);
  }
}
