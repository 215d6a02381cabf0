package io.phial.core.spec;

import static io.phial.common.Bounds.check;

import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's profiles. Only a shard's rows hold their numbers, which change with the settings.
 * Records and reports hold their names. Number 0 is the default profile, which also applies to
 * unknown names. Immutable and thread-safe.
 */
public final class Profiles {
  private final List<Profile> profiles;

  public Profiles(Profile first, List<Profile> others) {
    List<Profile> all = new ArrayList<>();
    all.add(first);
    all.addAll(others);
    int max = ClientSpec.PROFILE_MAX;
    check(others.size() <= max, "number of profiles", "at most " + max, others.size());
    long names = all.stream().map(Profile::name).distinct().count();
    if (names < all.size()) {
      throw new IllegalArgumentException("profile names must be unique");
    }
    profiles = List.copyOf(all);
  }

  /** Returns the profile with this number. */
  public Profile of(int number) {
    return profiles.get(number > 0 && number < profiles.size() ? number : 0);
  }

  /** Returns the profile with this name. */
  public Profile of(String name) {
    return profiles.get(number(name));
  }

  /** Returns the name that a {@link ClientSpec} has for this number. */
  public String name(int number) {
    return number == 0 ? "" : of(number).name();
  }

  /** Returns the number of the named profile, or 0. */
  public int number(String name) {
    for (int i = 0; i < profiles.size(); i++) {
      if (profiles.get(i).name().equals(name)) {
        return i;
      }
    }
    return 0;
  }

  /**
   * Chooses a client's profile. The longest matching id prefix decides. Other clients may name a
   * profile, unless it is reserved or allows a longer silence than the default.
   *
   * @param name the requested profile; null or empty for none
   * @return the profile's name; empty if the default applies
   */
  public String choose(@Nullable String name, String id) {
    int assigned = ofId(id);
    if (assigned != 0 || name == null) {
      return name(assigned);
    }
    int named = number(name);
    return of(named).reserved() || of(named).silenceNanosMax() > of(0).silenceNanosMax()
        ? ""
        : name(named);
  }

  private int ofId(String id) {
    int best = 0;
    int length = -1;
    for (int i = 1; i < profiles.size(); i++) {
      for (String prefix : profiles.get(i).idPrefixes()) {
        int fixed = prefix.length() - (prefix.endsWith("*") ? 1 : 0);
        if (fixed > length && ClientIds.hasPrefix(id, prefix)) {
          best = i;
          length = fixed;
        }
      }
    }
    return best;
  }
}
