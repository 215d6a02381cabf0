package io.phial.node.cli;

import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.config.Durations;
import io.phial.node.config.PrivateFiles;
import io.phial.protocol.ClientIds;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Issues a token. */
@Command(
    name = "token",
    description = {
      "Print a signed token with the given rights.",
      "A prefix such as shop/ covers all ids below it, and '*' covers every id."
    })
final class TokenCommand implements Callable<Integer> {
  @Option(
      names = "--key",
      paramLabel = "FILE",
      required = true,
      description = "Private key from 'phial keygen --tokens', or - for standard input.")
  private Path key;

  @Option(
      names = "--subject",
      paramLabel = "NAME",
      description = "Names the holder in logs and quotas (default: a random name).")
  private String subject = "";

  @Option(
      names = "--beat",
      paramLabel = "PREFIX",
      description = "Allow heartbeats and graceful shutdowns for these ids. Repeatable.")
  private List<String> beat = new ArrayList<>();

  @Option(
      names = "--read",
      paramLabel = "PREFIX",
      description = "Allow reading these ids. Repeatable.")
  private List<String> read = new ArrayList<>();

  @Option(
      names = "--expect",
      paramLabel = "PREFIX",
      description = "Allow expecting, forgetting and muting these ids. Repeatable.")
  private List<String> expect = new ArrayList<>();

  @Option(
      names = "--probe",
      description = "Allow adding probes within --expect. A probe makes a node call any address.")
  private boolean probe;

  @Option(names = "--admin", description = "Allow backups, revocations, and managing the nodes.")
  private boolean admin;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "Time until the token expires (default: ${DEFAULT-VALUE}).")
  private String ttl = "1h";

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    if (beat.isEmpty() && read.isEmpty() && expect.isEmpty() && !admin) {
      throw misuse("give at least one of --beat, --read, --expect and --admin");
    }
    if (probe && expect.isEmpty()) {
      throw misuse("--probe needs --expect");
    }
    String holder =
        subject.isEmpty()
            ? "token-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt())
            : subject;
    checkText("--subject", holder);
    beat.forEach(prefix -> checkTenant("--beat", prefix));
    read.forEach(prefix -> checkText("--read", prefix));
    expect.forEach(prefix -> checkTenant("--expect", prefix));
    long ttlMillis = ttlMillis();
    String token =
        KeyFiles.readIssuer(key)
            .issue(
                new Rights(
                        holder, beat, read, expect, admin, System.currentTimeMillis() + ttlMillis)
                    .withProbe(probe));
    if (token.length() > Authenticator.TOKEN_CHARS_MAX) {
      throw misuse(
          "the token must be at most "
              + Authenticator.TOKEN_CHARS_MAX
              + " characters; use fewer prefixes or shorter ones");
    }
    PrivateFiles.restrictStandardOutput();
    spec.commandLine().getOut().println(token);
    return Main.OK;
  }

  private void checkTenant(String option, String prefix) {
    checkText(option, prefix);
    if (ClientIds.spansTenants(prefix)) {
      throw misuse(option + " " + ClientIds.ONE_TENANT_RULE + ", was " + prefix);
    }
  }

  private void checkText(String option, String text) {
    String problem = ClientIds.textProblem(text);
    if (problem != null) {
      throw misuse(option + " " + problem);
    }
  }

  private long ttlMillis() {
    try {
      long millis = Durations.parse(ttl).toMillis();
      if (millis >= 1000 && millis <= Duration.ofDays(3650).toMillis()) {
        return millis;
      }
    } catch (IllegalArgumentException | ArithmeticException e) {
      // Reported below.
    }
    throw misuse("--ttl must be a duration of 1s to 3650d, was " + ttl);
  }

  private ParameterException misuse(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
