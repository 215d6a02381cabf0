package io.phial.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps the generated sections in {@code docs/reference} up to date. */
public final class ReferencePage {
  private ReferencePage() {}

  /**
   * Fails if a section differs from the given content. With {@code -Dphial.docs.update=true},
   * rewrites the section instead. Call from a module under {@code detector}.
   */
  public static void check(String name, String section, String content) throws IOException {
    Path file = Path.of("../../docs/reference", name);
    String page = Files.readString(file);
    String marker = "<!-- generated: " + section + " -->";
    int start = page.indexOf(marker);
    int end = page.indexOf("<!-- end -->", start);
    if (start < 0 || end < 0) {
      throw new AssertionError(name + " must contain " + marker + " and <!-- end -->");
    }
    String fresh =
        page.substring(0, start) + marker + "\n\n" + content.strip() + "\n\n" + page.substring(end);
    checkWhole(file, fresh);
  }

  /** As {@link #check}, for a file that is generated as a whole. */
  public static void checkWhole(Path file, String fresh) throws IOException {
    if (Boolean.getBoolean("phial.docs.update")) {
      Files.writeString(file, fresh);
    } else if (!Files.readString(file).equals(fresh)) {
      throw new AssertionError(
          file.getFileName() + " is stale; rerun this test with -Dphial.docs.update=true");
    }
  }
}
