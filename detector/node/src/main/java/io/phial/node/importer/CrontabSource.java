package io.phial.node.importer;

import io.phial.node.config.Durations;
import io.phial.node.config.Place;
import io.phial.node.importer.ImportOptions.CronDaemon;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Turns one crontab into jobs, and wraps the lines of those that are imported. Not thread-safe. */
final class CrontabSource {
  private static final Pattern VARIABLE =
      Pattern.compile("(?s)\\s*+(\"[^\"=]++\"|'[^'=]++'|[^\\s=#]++)\\s*+=(.*)");
  private static final Set<String> READ_VARIABLES = Set.of("SHELL", "CRON_TZ", "RANDOM_DELAY");
  private static final Pattern RANDOM_MINUTE = Pattern.compile("(\\d{0,2})~(\\d{0,2})( [^~]*)");
  private static final Pattern POSIX_SHELL = Pattern.compile("(.*/)?(ba|da|a|z|m?k)?sh");
  private static final Set<String> ZONES = ZoneId.getAvailableZoneIds();

  /** Debian's cron refuses the whole crontab if one command is longer. */
  private static final int DEBIAN_COMMAND_BYTES_MAX = 998;

  /** Leaves room for the suffix that an id may get. */
  private static final String LONGEST_SUFFIX = "-0000-00000";

  private static final int LINE_CHARS_MAX = 131_072;

  private final SourceFile file;
  private final boolean isSystem;
  private final ImportOptions options;
  private final Findings found;
  private final List<String> lines;
  private final Map<String, String> variables = new HashMap<>();

  CrontabSource(SourceFile file, boolean isSystem, ImportOptions options, Findings found) {
    this.file = file;
    this.isSystem = isSystem;
    this.options = options;
    this.found = found;
    lines = new ArrayList<>(file.lines());
  }

  void read() {
    for (int i = 0; i < lines.size(); i++) {
      String text = lines.get(i);
      Matcher variable = VARIABLE.matcher(text);
      if (text.length() > LINE_CHARS_MAX) {
        refuse(i, "a line must have at most " + LINE_CHARS_MAX + " characters");
      } else if (variable.matches()) {
        set(file.line(i), unquoted(variable.group(1)), unquoted(variable.group(2).strip()));
      } else if (!text.isBlank() && !text.stripLeading().startsWith("#")) {
        readJob(i);
      }
    }
  }

  /** Returns the whole crontab. Call it after the drafts have been imported. */
  SourceFile wrapped() {
    return new SourceFile(
        file.name(), lines.stream().map(line -> line + "\n").collect(Collectors.joining()));
  }

  private void refuse(int index, String problem) {
    found.errors.add(file.line(index).describe(problem));
  }

  private static String unquoted(String text) {
    return text.replaceFirst("(?s)^([\"'])(.*)\\1$", "$2");
  }

  private void set(Place place, String name, String value) {
    if (READ_VARIABLES.contains(name)) {
      variables.put(name, value);
    }
    String zone = "; the times stay in " + options.zone();
    if (name.equals("CRON_TZ") && !isCronie()) {
      found.note(
          place,
          name,
          "Debian's cron ignores it" + zone + ". For cronie, give --cron-daemon cronie");
    } else if (name.equals("CRON_TZ")) {
      found.note(
          place,
          name,
          "cronie follows it, but Debian's cron does not. For that one, give --cron-daemon debian");
    } else if (name.equals("TZ") && !value.equals(options.zone())) {
      found.note(place, name, "it reaches the commands, but cron does not schedule by it");
    } else if (name.equals("MAILTO") && !value.isEmpty()) {
      found.note(place, name, "cron still mails the output, but Phial alerts its own receivers");
    } else if (name.equals("PHIAL_NODE") && !value.equals(String.join(",", options.nodes()))) {
      found.note(
          place,
          name,
          "newly wrapped lines report to " + options.nodes().getFirst() + "; --node changes that");
    }
  }

  private boolean isCronie() {
    return options.daemon() == CronDaemon.CRONIE;
  }

  private void readJob(int index) {
    CrontabLine line = CrontabLine.parse(lines.get(index), isSystem);
    if (line == null) {
      refuse(
          index,
          "a line must be a comment, NAME=VALUE, or five time fields"
              + (isSystem ? ", a user" : "")
              + " and a command");
    } else if (!isSystem && line.command().matches("(?s)(root|www-data|nobody)[ \\t]+[^-\\s].*")) {
      // With the user inside the wrapper, the job would no longer run.
      refuse(index, "this line names a user; give the file with --system-crontab");
    } else {
      RunWrapper.Call call = RunWrapper.find(line.command(), options);
      String name = call == null ? JobNames.of(line.command()) : call.id();
      try {
        Draft draft = call == null ? toWrap(index, line, name) : ofWrapped(index, line, call);
        draft.describe(commentAbove(index));
        found.drafts.add(draft);
      } catch (IllegalArgumentException e) {
        found.skip(file.line(index), name, String.valueOf(e.getMessage()));
      }
    }
  }

  private Draft toWrap(int index, CrontabLine line, String name) {
    String shell = RunWrapper.shell(variables);
    if (!POSIX_SHELL.matcher(shell).matches()) {
      throw new IllegalArgumentException("SHELL must be a POSIX shell to wrap it, was " + shell);
    } else if (line.command().contains("/start?rid=")) {
      throw new IllegalArgumentException(
          "it already reports to a ping URL; 'phial export' prints that job's entry");
    }
    String fingerprint = line.times() + " " + line.user() + " " + line.command() + line.input();
    var draft = new Draft(file.line(index), name, options.localJobId(name), fingerprint.strip());
    schedule(draft, line.times());
    Map<String, String> above = Map.copyOf(variables);
    String longest = RunWrapper.wrap(line, draft.wantedId + LONGEST_SUFFIX, above, options);
    int bytes = longest.substring(line.head().length()).getBytes(StandardCharsets.UTF_8).length;
    if (!isCronie() && bytes > DEBIAN_COMMAND_BYTES_MAX) {
      throw new IllegalArgumentException(
          "with the wrapper, the command is too long for Debian's cron; move it into a script");
    }
    if (line.command().stripTrailing().endsWith("&")) {
      draft.weaker(
          "the command runs in the background, so Phial sees only its start; remove the final &");
    }
    draft.completion = (id, _) -> lines.set(index, RunWrapper.wrap(line, id, above, options));
    return draft;
  }

  /**
   * The call's own schedule wins, because a condition on the line may skip some of cron's times.
   */
  private Draft ofWrapped(int index, CrontabLine line, RunWrapper.Call call) {
    if (call.id().contains("$")) {
      throw new IllegalArgumentException("it is wrapped already, and the shell computes its id");
    }
    var draft = new Draft(file.line(index), call.id(), call.id(), "");
    draft.hasFixedId = true;
    Map<String, String> flags = call.flags();
    if (flags.containsKey("every")) {
      draft.put("interval", Durations.parse(flags.get("every")));
    } else if (flags.containsKey("cron")) {
      draft.options.put("cron", flags.get("cron"));
      draft.options.put("tz", flags.getOrDefault("tz", options.zone()));
      if (!line.times().equals(flags.get("cron"))) {
        draft.note("its --cron differs from the line's times, and the entry follows --cron");
      }
    } else {
      schedule(draft, line.times());
    }
    for (String name : List.of("grace", "max-run")) {
      if (flags.containsKey(name)) {
        draft.putJobTime(name, Durations.parse(flags.get(name)));
      }
    }
    return draft;
  }

  private void schedule(Draft draft, String times) {
    if (times.equals("@reboot")) {
      throw new IllegalArgumentException("@reboot has no times at which a run could be missed");
    }
    long delayMinutes = 0;
    Matcher random = RANDOM_MINUTE.matcher(times);
    String cron = times;
    if (random.matches()) {
      int first = random.group(1).isEmpty() ? 0 : Integer.parseInt(random.group(1));
      int last = random.group(2).isEmpty() ? 59 : Integer.parseInt(random.group(2));
      delayMinutes = Math.max(0, last - first);
      cron = first + random.group(3);
    } else if (times.contains("~")) {
      throw new IllegalArgumentException(
          "cron picks its times at random, so Phial cannot know them");
    }
    String delay = variables.getOrDefault("RANDOM_DELAY", "");
    if (isCronie() && delay.matches("\\d{1,4}") && Integer.parseInt(delay) <= 24 * 60) {
      delayMinutes += Integer.parseInt(delay);
    }
    draft.options.put("cron", cron);
    draft.options.put("tz", zone());
    if (delayMinutes > 0) {
      draft.allowDelay(Duration.ofMinutes(delayMinutes));
    }
  }

  private String zone() {
    String name = variables.getOrDefault("CRON_TZ", "").replaceFirst("^:", "");
    if (!isCronie() || name.isEmpty()) {
      return options.zone();
    } else if (!ZONES.contains(name)) {
      // Java would take UTC+3, but with the opposite sign.
      throw new IllegalArgumentException(
          "CRON_TZ must be a name such as Europe/Berlin, was " + name);
    }
    return name;
  }

  /** Takes a comment of one line of prose. A disabled command or variable may hold a password. */
  private String commentAbove(int index) {
    boolean isAlone = index < 2 || !lines.get(index - 2).stripLeading().startsWith("#");
    String above = index > 0 && isAlone ? lines.get(index - 1).strip() : "";
    String text = above.replaceFirst("^#+\\s*", "");
    boolean isProse = !text.matches("(?s)[-\\d*@~].*|m\\s+h\\s.*|.*([=$|>/]|\\s-\\S).*");
    return above.startsWith("#") && isProse ? text : "";
  }
}
