package io.phial.node.importer;

import io.phial.node.config.ConfigException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The directories in which systemd would look for units. */
public interface UnitFiles {
  /** Returns the file of this name from the first directory that has one. */
  @Nullable SourceFile unit(String name) throws ConfigException;

  /**
   * Returns the {@code *.conf} files of the subdirectories with these names, in the order of their
   * own names. Of two with one name, it takes the first.
   */
  List<SourceFile> dropIns(List<String> subdirectories) throws ConfigException;

  /** Returns whether the directories show which units are enabled, and this one is not. */
  boolean isDisabled(String name);
}
