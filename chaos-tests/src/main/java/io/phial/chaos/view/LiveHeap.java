package io.phial.chaos.view;

import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures a node's live heap after a full GC. */
final class LiveHeap {
  private static final Pattern USED = Pattern.compile("total \\d+K, used (\\d+)K");

  private LiveHeap() {}

  /** Returns the live heap in megabytes. The GC pauses the node. */
  static double megabytes(DemoNode node) throws IOException, InterruptedException {
    Jcmd.run(node, "GC.run");
    Matcher used = USED.matcher(Jcmd.run(node, "GC.heap_info"));
    double kilobytes = 0;
    while (used.find()) {
      kilobytes += Long.parseLong(used.group(1));
    }
    if (kilobytes == 0) {
      throw new DemoException("the heap of " + node + " could not be read");
    }
    return kilobytes / 1024;
  }
}
