package io.phial.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a table of programs with and without {@code phial run}, and compares. Each row is a caller,
 * in which {@code "$@"} stands for the wrapper or for nothing.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere, the wrapper passes on less")
class WrappedCommandIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String PHIAL = Path.of("../bin/phial").toAbsolutePath().toString();

  /**
   * The listener prints each signal. Signal 60 ends it, and follows any repeat of an earlier one.
   */
  private static final String PRELUDE =
      """
      await() { until grep -qs "$1" "${2:-out}"; do sleep 0.02; done; }
      status() { perl -e 'system @ARGV; print "signal ", $? & 127, ", code ", $? >> 8, "\\n"' "$@"; }
      cat >listener <<'END'
      use Config; $| = 1; @names = split ' ', $Config{sig_name};
      for my $n (1..3, 6, 10, 12, 14..16, 18, 20..23, 26..31, 35..59) { $SIG{$names[$n]} = sub { print "got $n.\\n" } }
      $SIG{$names[60]} = sub { exit 7 };
      print "ready\\n";
      select undef, undef, undef, 0.02 while 1;
      END
      """;

  @TempDir private static Path home;
  private static Process node;
  private static String url;

  @BeforeAll
  static void startNode() throws Exception {
    Tool.Result tools = Tool.attempt(LIMIT, List.of("bash", "-c", "hash perl script"));
    assumeTrue(tools.output().isEmpty(), tools.output());
    int port = Ports.freePort();
    url = "http://127.0.0.1:" + port;
    node =
        new ProcessBuilder(
                PHIAL,
                "node",
                "--node-data-dir=none",
                "--gossip-port=" + Ports.freePort(),
                "--tcp-port=0",
                "--udp-port=0",
                "--http-port=" + port)
            .redirectError(home.resolve("log").toFile())
            .start();
    Poll.until(LIMIT, () -> contentOf(home.resolve("log").toFile()).contains("node ready"));
  }

  @AfterAll
  static void stopNode() {
    if (node != null) {
      node.destroyForcibly();
    }
  }

  static Stream<Arguments> callers() {
    return Stream.of(
        arguments(
            "descriptors",
            "secret",
            """
            "$@" sh -c 'cat "$0"; echo lock >&9' <(echo secret) 9>nine
            cat nine; "$@" ls /proc/self/fd 3<nine 10<nine 200<nine <&-
            """),
        arguments(
            "a pipe that the command closes",
            "closed",
            """
            mkfifo pipe; { cat pipe; echo closed >out; } &
            "$@" sh -c 'exec 5>&-; until [ -s out ]; do sleep 0.02; done' 5>pipe; cat out
            """),
        arguments("input", "bc", "printf abc | { \"$@\" dd bs=1 count=1 status=none >out; cat; }"),
        arguments(
            "the environment",
            "a.b-c=1",
            """
            env -i PATH=/usr/bin:/bin JAVA_HOME="$JAVA_HOME" a.b-c=1 Z=$'B\\xc3\\xbc\\xff\\n' A= IFS=x OLDPWD=/no \\
              LANG=xx_XX.UTF-8 JAVA_TOOL_OPTIONS=-agentlib:none phial_jar=mine "$@" env
            """),
        arguments(
            "arguments, without a locale",
            "[--][-h]",
            "env -u LANG -u LC_ALL \"$@\" printf '[%s]' Büro $'\\xff1' $'\\xfe1' '' 'a\\n *' @x -- -h"),
        arguments(
            "limits, the mask and the directory",
            "0027",
            "ulimit -Sn 300; umask 027; nice \"$@\" sh -c 'ulimit -a; umask; nice; [ -f listener ]'"),
        arguments(
            "ignored and blocked signals",
            "SigIgn",
            """
            "$@" grep '^Sig[BI]' /proc/self/status
            perl -MPOSIX -e '$SIG{$_} = "IGNORE" for qw(HUP QUIT PIPE USR2); sigprocmask SIG_BLOCK, POSIX::SigSet->new(10, 15);
              exec @ARGV' "$@" grep '^Sig[BI]' /proc/self/status
            """),
        arguments(
            "each signal to the process",
            "got 59.",
            """
            set -m; "$@" perl listener >out & await ready
            for n in 1 2 3 6 10 12 14 15 16 18 20 21 22 23 26 27 28 29 30 31 35 59; do kill -$n $!; await "got $n.$"; done
            kill -60 $!; set +m; wait $!; echo $?; cat out
            """),
        arguments(
            "signals to the group, and to each process",
            "got 15.",
            """
            set -m; "$@" perl listener >out & await ready; set +m
            for n in 1 2 3 10 12 20 28 35; do kill -$n -- -$!; await "got $n.$"; done
            kill -15 $(echo $! $(cat /proc/$!/task/*/children)); await "got 15.$"
            kill -60 $!; wait $!; echo $?; cat out
            """),
        arguments(
            "SIGKILL",
            "137",
            """
            mkfifo pipe; cat pipe >out & reader=$!
            "$@" perl listener >pipe & await ready; { kill -9 $!; wait $!; } 2>/dev/null; echo $?; wait $reader
            """),
        arguments(
            "the exit status",
            "signal 11, code 0",
            """
            ulimit -c 0
            for end in 'exit 130' 'kill -2 $$' 'kill -3 $$' 'kill -11 $$'; do status env --default-signal "$@" sh -c "$end"; done
            """),
        arguments(
            "a file that is no program",
            "126",
            """
            echo 'echo without a first line' >job; "$@" ./job 2>/dev/null; echo $?
            chmod +x job; "$@" ./job; "$@" ./none 2>/dev/null; echo $?
            """),
        arguments(
            "a terminal with Ctrl-C, Ctrl-Z and fg",
            "job: 148",
            """
            cat >session <<END
            set -m; stty rows 33 cols 77; $* sh -c '[ -t 0 ] && [ -t 1 ] && stty size <&1 >>out'
            $* sh -c 'trap "echo interrupt >>out" INT; echo first >>out; read -r a || read -r a; echo second >>out
              read -r a; echo "read \\$a" >>out; exit 5'
            echo "job: \\$?" >>out; fg; echo "end: \\$?" >>out
            END
            { await first; printf '\\3'; await interrupt; echo go; await second; printf '\\32'; await job:; echo more; await end:; } |
              SHELL=/bin/sh env --default-signal script -qc 'bash session' /dev/null >/dev/null; cat out
            """),
        arguments(
            "a child in the background",
            "late",
            """
            mkfifo pipe; cat pipe >out & reader=$!
            "$@" sh -c '(until [ -e go ]; do sleep 0.02; done; echo late) & echo early' >pipe 2>&1
            echo ended $?; touch go; wait $reader; cat out
            """),
        arguments(
            "the order of two outputs",
            "err 300",
            "\"$@\" sh -c 'for n in $(seq 300); do echo out $n; echo err $n >&2; done' 2>&1 | cat"),
        arguments(
            "a reader that leaves",
            "141",
            "env --default-signal \"$@\" yes | head -1; echo ${PIPESTATUS[0]}"));
  }

  static Stream<Arguments> callersOfOutput() {
    List<String> names =
        List.of("descriptors", "a terminal", "a child", "the order", "a reader", "signals to");
    return callers().filter(row -> names.stream().anyMatch(row.get()[0].toString()::startsWith));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("callers")
  void shouldRunACommandAsItRunsAlone(String name, String proof, String caller) throws Exception {
    assertThat(call(caller, PHIAL, "run", "job", "--node", url, "--"))
        .as(name)
        .contains(proof)
        .isEqualTo(call(caller));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("callersOfOutput")
  void shouldDoSoWhileItKeepsTheOutput(String name, String proof, String caller) throws Exception {
    assertThat(call(caller, PHIAL, "run", "job", "--node", url, "--send-output", "--"))
        .as(name)
        .contains(proof)
        .isEqualTo(call(caller));
  }

  @Test
  void shouldReportTextsWithTheirLettersWithoutALocale() throws Exception {
    String caller =
        """
        export -n LANG LC_ALL LC_CTYPE; export PHIAL_NODE=$2
        "$1" run 'sauvegarde été' --send-output -- sh -c 'echo диск заполнен; kill -TERM $$'
        "$1" explain 'sauvegarde été'
        """;
    assertThat(new String(call(caller, PHIAL, url).getBytes(ISO_8859_1), UTF_8))
        .containsSubsequence("диск заполнен", "sauvegarde été", "DEAD", "диск заполнен")
        .doesNotContain("NOT WATCHED");
  }

  @Test
  void shouldFailARunWhoseOutputIsLost() throws Exception {
    String caller = "\"$@\" echo data >/dev/full; echo code $?";
    assertThat(call(caller, PHIAL, "run", "full", "--node", url, "--send-output", "--"))
        .contains("cannot write its output: No space left", "code 1");
  }

  private static String call(String caller, String... wrapper) throws Exception {
    Path folder = Files.createTempDirectory(home, "caller");
    Files.writeString(folder.resolve("caller"), PRELUDE + caller);
    var builder = new ProcessBuilder("bash", "caller").directory(folder.toFile());
    builder.command().addAll(List.of(wrapper));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Path printed = folder.resolve("printed");
    Process process = builder.redirectErrorStream(true).redirectOutput(printed.toFile()).start();
    try {
      assertThat(process.waitFor(LIMIT)).as(() -> contentOf(printed.toFile())).isTrue();
      return Files.readString(printed, ISO_8859_1);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
