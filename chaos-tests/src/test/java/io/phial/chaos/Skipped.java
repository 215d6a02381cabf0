package io.phial.chaos;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** The last step of {@code mvn verify}: lists the tests that did not run, by reason. */
public final class Skipped {
  private Skipped() {}

  /** Takes the project's root. Runs inside Maven's JVM, and ignores reports older than that. */
  public static void main(String[] args) throws Exception {
    var skipped = byReason(Path.of(args[0]), ManagementFactory.getRuntimeMXBean().getStartTime());
    System.out.println(skipped.isEmpty() ? "No test was skipped." : "Skipped tests:");
    skipped.forEach((reason, tests) ->
        System.out.print(
            reason.indent(2)
                + String.join(", ", tests).replaceAll("(.{80,}?,) ", "$1\n").indent(6)));
  }

  static Map<String, Set<String>> byReason(Path root, long sinceMillis) throws Exception {
    Map<String, Set<String>> skipped = new TreeMap<>();
    Set<String> reported = new HashSet<>();
    var parser = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder();
    for (Path report : reports(root, sinceMillis)) {
      Element suite = parser.parse(report.toFile()).getDocumentElement();
      reported.add(suite.getAttribute("name"));
      NodeList tests = suite.getElementsByTagName("testcase");
      NodeList skips = suite.getElementsByTagName("skipped");
      for (int i = 0; i < skips.getLength(); i++) {
        Element skip = (Element) skips.item(i);
        Element test = (Element) skip.getParentNode();
        String name = simple(test.getAttribute("classname"));
        if (skips.getLength() < tests.getLength()) {
          name += "." + test.getAttribute("name").replaceAll("[(\\[].*", "");
        }
        skipped.computeIfAbsent(reason(skip), any -> new TreeSet<>()).add(name);
      }
    }
    String reason = "";
    for (String line : Files.readAllLines(root.resolve(".mvn/slow-tests"))) {
      if (line.startsWith("#")) {
        reason = "slow (add -Pslow):" + line.substring(1);
      } else if (!line.isBlank() && !reported.contains(line.replace('/', '.'))) {
        skipped.computeIfAbsent(reason, any -> new TreeSet<>()).add(simple(line));
      }
    }
    return skipped;
  }

  private static List<Path> reports(Path root, long sinceMillis) throws Exception {
    try (Stream<Path> files =
        Files.find(
            root,
            5,
            (file, attributes) ->
                file.toString().matches(".*surefire-reports.TEST-.*\\.xml")
                    && attributes.lastModifiedTime().toMillis() >= sinceMillis)) {
      return files.toList();
    }
  }

  /** A condition leaves a message. An assumption leaves a stack trace. */
  private static String reason(Element skip) {
    return (skip.getAttribute("message") + "\n" + skip.getTextContent())
        .strip()
        .lines()
        .findFirst()
        .orElse("no reason given")
        .replaceFirst("^(\\S+Exception: )?(Assumption failed: )?", "");
  }

  private static String simple(String className) {
    return className.replaceAll(".*[./]", "");
  }
}
