package io.phial.node.importer;

import io.phial.node.config.ConfigException;
import io.phial.node.config.Place;
import io.phial.node.importer.Unit.Assignment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Turns a systemd timer into a job; see systemd.timer(5). */
final class TimerSource {
  private static final String CALENDAR = "Timer.OnCalendar";
  private static final String REPEATING = "Timer\\.OnUnit(Active|Inactive)Sec";
  private static final String TRIGGER =
      CALENDAR + "|" + REPEATING + "|Timer\\.On(Active|Boot|Startup)Sec";
  private static final Duration USUAL_ACCURACY = Duration.ofMinutes(1);

  private final ImportOptions options;
  private final Findings found;

  TimerSource(ImportOptions options, Findings found) {
    this.options = options;
    this.found = found;
  }

  void read(String name, UnitFiles files) throws ConfigException {
    Place place = new Place(name, 0);
    try {
      Unit timer = Unit.load(name, files);
      require(timer != null, "its file is missing");
      if (timer != null) {
        place = timer.place();
        found.drafts.add(job(timer, files));
      }
    } catch (IllegalArgumentException e) {
      found.skip(place, place.source().endsWith(name) ? "" : name, String.valueOf(e.getMessage()));
    }
  }

  private static void require(boolean holds, String cause) {
    if (!holds) {
      throw new IllegalArgumentException(cause);
    }
  }

  private Draft job(Unit timer, UnitFiles files) throws ConfigException {
    require(!timer.isMasked(), "it is masked");
    require(
        !timer.stem().endsWith("@"),
        "it is a template; name an instance, as in NAME@INSTANCE.timer");
    String subject = timer.name().contains("@") ? timer.name() : "";
    var draft = new Draft(timer.place(), subject, options.localJobId(timer.stem()), timer.name());
    timer
        .unreadable()
        .forEach(line -> found.note(line, "", "systemd ignores this line, and so does the import"));
    schedule(draft, timer);

    String unit = timer.expand(timer.value("Timer.Unit"));
    String serviceName = unit.isEmpty() ? timer.stem() + ".service" : unit;
    require(
        serviceName.endsWith(".service"),
        "it starts " + serviceName + ", and only a service can report its runs");
    Unit service = Unit.load(serviceName, files);
    String description = timer.expand(timer.value("Unit.Description"));
    if (service == null) {
      draft.note(
          serviceName + " is not among the inputs, so its timeout and its sandbox are unknown");
    } else {
      readService(draft, service);
      description =
          description.isEmpty() ? service.expand(service.value("Unit.Description")) : description;
    }
    draft.describe(description);
    if (files.isDisabled(timer.name())) {
      draft.note("it is not enabled; unless something starts it, Phial reports its runs as missed");
    }
    draft.needsNewSecret = true;
    var dropIn = new DropIn(serviceName, service, options);
    if (dropIn.isIsolated()) {
      draft.options.remove("max-run");
      draft.note(
          serviceName
              + " has a sandbox, so other units report for it. That needs systemd 249, and a run must end within the grace");
    }
    draft.completion = (id, secret) -> found.files.addAll(dropIn.files(id, secret));
    return draft;
  }

  private void schedule(Draft draft, Unit timer) {
    List<Assignment> triggers = new ArrayList<>();
    for (Assignment one : timer.assignments()) {
      if (one.key().matches(TRIGGER) && one.value().isEmpty()) {
        // An empty value resets the triggers of all kinds.
        triggers.clear();
      } else if (one.key().matches(TRIGGER)) {
        triggers.add(one);
      }
    }
    List<String> calendars =
        triggers.stream()
            .filter(it -> it.key().equals(CALENDAR))
            .map(it -> timer.expand(it.value()))
            .distinct()
            .toList();
    Optional<Duration> interval =
        triggers.stream()
            .filter(it -> it.key().matches(REPEATING))
            .map(it -> TimeSpans.parse(it.key(), timer.expand(it.value())))
            .min(Comparator.naturalOrder());
    if (!calendars.isEmpty()) {
      draft.options.put("on-calendar", String.join("; ", calendars));
      draft.options.put("tz", options.zone());
      if (interval.isPresent()) {
        draft.weaker("Phial expects the runs of OnCalendar, but not those of the interval");
      }
    } else {
      require(
          interval.isPresent(),
          "it does not repeat: it has no OnCalendar, OnUnitActiveSec or OnUnitInactiveSec");
      draft.put("interval", interval.orElseThrow());
    }
    draft.allowDelay(
        span(timer, "AccuracySec", USUAL_ACCURACY)
            .plus(span(timer, "RandomizedDelaySec", Duration.ZERO))
            .plus(span(timer, "RandomizedOffsetSec", Duration.ZERO)));
  }

  private static Duration span(Unit timer, String key, Duration usual) {
    String text = timer.value("Timer." + key);
    return text.isEmpty() ? usual : TimeSpans.parse(key, text);
  }

  private static void readService(Draft draft, Unit service) {
    require(!service.isMasked(), service.name() + " is masked");
    require(
        !service.isTrue("Service.RemainAfterExit"),
        service.name()
            + " has RemainAfterExit, so it does not end and the timer starts it only once");
    // A oneshot service counts as starting until it ends. Any other has started at once.
    String limit =
        service.value("Service.Type").equals("oneshot")
            ? service.value("Service.TimeoutStartSec", "Service.TimeoutSec")
            : service.value("Service.RuntimeMaxSec");
    if (!limit.isEmpty() && !limit.equals("infinity")) {
      Duration runMax = TimeSpans.parse("the timeout of " + service.name(), limit);
      if (runMax.isPositive()) {
        draft.putJobTime("max-run", runMax);
      }
    }
    service.assignments().stream()
        .map(Assignment::key)
        .filter(key -> key.startsWith("Unit.Condition") || key.equals("Service.ExecCondition"))
        .findFirst()
        .ifPresent(key ->
            draft.note(
                service.name()
                    + " has "
                    + key.substring(key.indexOf('.') + 1)
                    + "; a run that it skips raises an alert"));
  }
}
