package io.phial.node.importer;

import io.phial.node.config.Place;
import io.phial.node.config.RecurringMute;
import io.phial.node.importer.ImportResult.OutputFile;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What the sources have found so far. Not thread-safe. */
final class Findings {
  final List<Draft> drafts = new ArrayList<>();
  final List<Remark> remarks = new ArrayList<>();
  final List<OutputFile> files = new ArrayList<>();
  final Map<String, RecurringMute> mutes = new LinkedHashMap<>();

  /** Inputs that are not what the user took them for. With one of these, nothing is written. */
  final List<String> errors = new ArrayList<>();

  void skip(Place place, String subject, String cause) {
    remarks.add(new Remark(Remark.Kind.NOT_IMPORTED, place, subject, cause));
  }

  void note(Place place, String subject, String cause) {
    remarks.add(new Remark(Remark.Kind.NOTE, place, subject, cause));
  }

  /** Of two windows that begin together, the longer covers the other. */
  void mute(RecurringMute mute) {
    mutes.merge(
        mute.key(), mute, (one, other) -> one.length().compareTo(other.length()) < 0 ? other : one);
  }
}
