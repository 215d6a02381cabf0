package io.phial.node.importer;

import io.phial.common.Secret;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Makes ids that are readable, unique, and the same in whatever order the inputs come. */
final class Ids {
  private static final int NAME_CHARS_MAX = 40;

  private Ids() {}

  /** Returns a name in the characters that an id, a file name and a shell all take as they are. */
  static String slug(String name) {
    String plain =
        Normalizer.normalize(name, Normalizer.Form.NFKD)
            .replaceAll("\\p{M}", "")
            .toLowerCase(Locale.ROOT)
            .replace("ß", "ss")
            .replaceAll("[^a-z0-9.]+", "-")
            .replaceFirst("^[-.]+", "");
    String slug = plain.substring(0, Math.min(plain.length(), NAME_CHARS_MAX));
    slug = slug.replaceFirst("[-.]+$", "");
    return slug.isEmpty() ? "unnamed-" + hash(name) : slug;
  }

  /**
   * Returns the id of each draft. All that want the same id get a suffix, so that none takes over
   * another's history when the order changes. So does an id that others have as their prefix,
   * because its mute would cover them.
   */
  static List<String> assign(List<Draft> drafts) {
    Map<String, Integer> claims = new HashMap<>();
    Set<String> taken = new HashSet<>();
    for (Draft draft : drafts) {
      String id = draft.wantedId;
      claims.merge(id, 1, Integer::sum);
      claims.merge(id.substring(0, Math.max(0, id.lastIndexOf('/'))), 1, Integer::sum);
      if (draft.hasFixedId) {
        taken.add(id);
      }
    }
    List<String> ids = new ArrayList<>();
    Map<String, Integer> repeats = new HashMap<>();
    for (Draft draft : drafts) {
      boolean isAlone = draft.hasFixedId || claims.getOrDefault(draft.wantedId, 0) == 1;
      String base = isAlone ? draft.wantedId : draft.wantedId + "-" + hash(draft.fingerprint);
      String id = base;
      while (!draft.hasFixedId && !taken.add(id)) {
        id = base + "-" + (repeats.merge(base, 1, Integer::sum) + 1);
      }
      ids.add(id);
    }
    return ids;
  }

  /** It is too short to give away a password in the text. */
  private static String hash(String text) {
    return HexFormat.of().formatHex(Secret.of(text).digest(), 0, 2);
  }
}
