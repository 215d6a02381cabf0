package io.phial.node.config;

import io.phial.common.Secret;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An expectation as a file declares it. Immutable.
 *
 * @param expectation without its secret
 * @param secret a job's ping secret, or a probe's secret headers. The mask stands for the one that
 *     is stored.
 * @param secretFile the file that holds the secret, until it has been read; otherwise empty
 */
public record DeclaredExpectation(
    Place place, Expectation expectation, Secret secret, String secretFile) {
  /** The most expectations in the settings, and in one request. */
  public static final int COUNT_MAX = 20_000;

  static final String SECRET = "secret";
  static final String SECRET_FILE = "secret-file";

  static final Field CRON =
      new Field(
          "cron", Field.Type.CRON, "0 3 * * 1-5", "The times, as the five fields of a crontab.");
  static final Field ON_CALENDAR =
      new Field(
          "on-calendar",
          Field.Type.TEXT,
          "Mon..Fri 03:00",
          "The times, as `OnCalendar` of a systemd timer.");
  static final Field ZONE =
      new Field(
          "tz",
          Field.Type.ZONE,
          "Europe/Berlin",
          "The time zone of `cron` or `on-calendar`. Default: UTC.");

  static final EntrySchema<DeclaredExpectation> SCHEMA =
      new EntrySchema<>(
          List.of(
              new Field(
                  "id",
                  Field.Type.TEXT,
                  "shop/web",
                  "A client's id, or with `min` a group's prefix."),
              new Field(
                  "min",
                  Field.Type.INTEGER,
                  "2",
                  "Makes it a group, which needs this many live members."),
              CRON,
              ON_CALENDAR,
              ZONE,
              new Field(
                  "url",
                  Field.Type.URL,
                  "https://www.example.com/",
                  "Makes it a probe, which calls this https, http, tcp, grpc or grpcs address."),
              new Field(
                  "interval",
                  Field.Type.DURATION,
                  "1h",
                  "The time between a job's runs, or between a probe's calls. Default for a probe: 5s."),
              new Field(
                  "grace",
                  Field.Type.DURATION,
                  "30m",
                  "How late a run may be. Default: half the time between runs, and at most 1h with `cron` or `on-calendar`."),
              new Field(
                  "max-run",
                  Field.Type.DURATION,
                  "2h",
                  "The longest run. Default: half the time between runs, or the grace if that is longer, but at most 1h."),
              new Field(
                  "post-only",
                  Field.Type.BOOLEAN,
                  "true",
                  "Only a POST to the job's ping URL counts. Default: false."),
              new Field(
                  "timeout",
                  Field.Type.DURATION,
                  "100ms",
                  "A probe's call fails after this time. Default: 5s, or the interval if that is shorter."),
              new Field(
                  "failures",
                  Field.Type.INTEGER,
                  "4",
                  "So many failed calls in a row make a probed client DEAD. Default: 4."),
              new Field(
                  "status",
                  Field.Type.INTEGER,
                  "200",
                  "The HTTP status that a probe needs. Default: any 2xx."),
              new Field(
                  "text", Field.Type.TEXT, "Welcome", "What the answer to a probe must contain."),
              new Field(
                  "warn-before",
                  Field.Type.DURATION,
                  "14d",
                  "How long before a probed certificate expires it raises a warning, or 0s for never. Default: 14d."),
              new Field(
                  "proxy",
                  Field.Type.BOOLEAN,
                  "true",
                  "The probe goes through the nodes' proxy. Default: false."),
              new Field(
                  SECRET_FILE, Field.Type.TEXT, "secrets/backup", "A file with the `secret`."),
              new Field(
                  SECRET,
                  Field.Type.SECRET,
                  Secret.MASK,
                  "For a job, the end of its ping URL. For a probe, lines of `user=NAME:PASSWORD` or `HEADER: VALUE`. `"
                      + Secret.MASK
                      + "` keeps the stored one."),
              new Field(
                  "description",
                  Field.Type.TEXT,
                  "The web shop",
                  "One line that its alerts repeat."),
              new Field(
                  "runbook",
                  Field.Type.TEXT,
                  "https://wiki.example.com/shop",
                  "A link that its alerts repeat."),
              new Field(
                  "severity",
                  Field.Type.WORD,
                  "warning",
                  "The highest severity of its alerts: critical, warning or info. Default: critical."),
              new Field(
                  "labels",
                  Field.Type.LABELS,
                  "team=shop",
                  "Labels that its alerts carry to Alertmanager.")),
          List.of("id"),
          COUNT_MAX,
          DeclaredExpectation::of,
          List::copyOf,
          one -> one.expectation.id());

  /**
   * Throws {@link IllegalArgumentException} with a message for the user if the secret is invalid.
   */
  public DeclaredExpectation {
    boolean isGiven = !secret.isEmpty() && !secret.text().equals(Secret.MASK);
    if (!secret.isEmpty() && !secretFile.isEmpty()) {
      throw new IllegalArgumentException("give either secret or secret-file");
    } else if (expectation.schedule() == null
        && expectation.probe() == null
        && !(secret.isEmpty() && secretFile.isEmpty())) {
      throw new IllegalArgumentException("only a job or a probe takes a secret");
    } else if (isGiven && expectation.probe() != null) {
      withHeaders(expectation, expectation.options(), secret.text());
    } else if (isGiven && !secret.text().matches("[\\w-]{22,128}")) {
      throw new IllegalArgumentException(
          "secret of a job must be 22 to 128 characters of A-Z a-z 0-9 _ -");
    }
  }

  private static DeclaredExpectation of(Place place, Map<String, String> options) {
    for (String name : List.of("grace", "max-run")) {
      // The API takes zero for the default. In a file, it would be read as the opposite of its
      // meaning.
      if (Expectation.duration(name, options, Duration.ofDays(1)).isZero()) {
        throw new IllegalArgumentException(
            name + " must be above 0s; leave it out for the default");
      }
    }
    if (!options.containsKey("url")
        && options.getOrDefault("interval", "").matches("([1-9]|1[0-2]) ?M")) {
      throw new IllegalArgumentException(
          "interval could mean minutes or months; write m for minutes, or use cron");
    }
    String file = options.getOrDefault(SECRET_FILE, "");
    if (Secret.looksLikeKey(file)) {
      throw new IllegalArgumentException("secret-file must be a path, was " + Secret.MASK);
    }
    return new DeclaredExpectation(
        place,
        Expectation.of(Objects.requireNonNull(options.get("id")), options),
        Secret.of(options.getOrDefault(SECRET, "")),
        file);
  }

  /** Describes a stored expectation, with masks in the place of its secrets. */
  public static DeclaredExpectation masked(Expectation stored, boolean hasDeclaredPingSecret) {
    Map<String, String> options = stored.options();
    options.putAll(stored.probeOptions());
    boolean hasSecret = options.remove(ProbeSecrets.OPTION) != null || hasDeclaredPingSecret;
    return new DeclaredExpectation(
        Place.FLAG,
        Expectation.ofAccepted(stored.id(), options),
        Secret.of(hasSecret ? Secret.MASK : ""),
        "");
  }

  /** Returns the id. */
  public String id() {
    return expectation.id();
  }

  /** Returns whether the stored secret is to stay, because this one is the mask or is not read. */
  public boolean keepsSecret() {
    return secret.text().equals(Secret.MASK) || !secretFile.isEmpty();
  }

  /** Returns whether it needs a stored expectation to complete it. */
  boolean hasMask() {
    ProbeTarget probe = expectation.probe();
    return secret.text().equals(Secret.MASK)
        || (probe != null && probe.url().target().contains("?" + Secret.MASK));
  }

  /**
   * Returns a copy with the secret from its file. Blocks.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  DeclaredExpectation withSecretFrom(Path file) {
    String text = PrivateFiles.read(file.toString()).text().strip();
    if (text.isEmpty()) {
      throw new IllegalArgumentException(
          "secret-file must be a readable file that is not empty, was "
              + Violation.shown(file.toString()));
    }
    return new DeclaredExpectation(place, expectation, Secret.of(text), "");
  }

  /**
   * Returns what is to be stored. A probe then has its secrets.
   *
   * @param stored what the masks stand for
   * @throws IllegalArgumentException with a message for the user, if a mask stands for nothing
   */
  public Expectation toStore(@Nullable Expectation stored) {
    ProbeTarget probe = expectation.probe();
    if (probe == null) {
      return expectation;
    }
    ProbeTarget before = stored == null ? null : stored.probe();
    Map<String, String> options = expectation.options();
    String url = ProbeTarget.unmasked(probe.url().uri().toString(), before);
    String headers = secret.text();
    if (keepsSecret()) {
      // They go to no other origin, or whoever may change the URL could have them sent anywhere.
      headers = before != null && before.hasOriginOf(url) ? before.secrets().text() : "";
      if (headers.isEmpty() && secretFile.isEmpty()) {
        throw new IllegalArgumentException(
            "secret is the mask, but none is stored for this scheme, host and port; give the real one");
      }
    }
    boolean isComplete = url.equals(options.put("url", url)) && headers.isEmpty();
    return isComplete ? expectation : withHeaders(expectation, options, headers);
  }

  private static Expectation withHeaders(
      Expectation probe, Map<String, String> options, String headers) {
    options.put(ProbeSecrets.OPTION, headers);
    return Expectation.of(probe.id(), options);
  }

  /** Returns its options as a file has them. This reveals the secret. */
  public Map<String, String> options() {
    Map<String, String> options = expectation.options();
    options.remove("min", "0");
    options.put("id", id());
    options.put(SECRET, secret.text());
    options.put(SECRET_FILE, secretFile);
    options.values().removeIf(String::isEmpty);
    return options;
  }

  @Override
  public String toString() {
    String hidden = secret.isEmpty() ? "" : " secret=" + secret;
    return expectation.describe()
        + hidden
        + (secretFile.isEmpty() ? "" : " secret-file=" + secretFile);
  }
}
