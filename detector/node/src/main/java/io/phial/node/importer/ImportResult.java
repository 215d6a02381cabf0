package io.phial.node.importer;

import java.util.List;

/**
 * All that an import produces. Nothing of it has been written yet.
 *
 * @param declarations the file for {@code phial apply}; it has no secret
 * @param count of its expectations
 * @param files what belongs into the private directory
 * @param crontabs each crontab with its lines wrapped, in the order of the inputs
 */
public record ImportResult(
    String declarations,
    int count,
    List<OutputFile> files,
    List<SourceFile> crontabs,
    List<Remark> remarks) {
  /** The directory of the files for systemd, within the private one. */
  public static final String SYSTEMD = "systemd/";

  /** A file to write. The path is relative to the private directory. */
  public record OutputFile(String path, String text, boolean isSecret) {
    @Override
    public String toString() {
      return path;
    }
  }
}
