package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronDialectTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          */5 1-23/2 1-31/2 */3 *  | ''
          0 3 1,15 * 5,6,0         | ''
          0 3 * * */2              | ''
          @daily                   | ''
          0 3 */2 * *              | BUSYBOX
          5/10 * * * *             | BUSYBOX
          0 1,5/10 * * *           | BUSYBOX
          0 3 * * 7                | BUSYBOX
          0 3 15 * sun-sat         | BUSYBOX
          05 03 1-31 10 1          | ''
          0 3 * * 01               | SUPERCRONIC
          0 3 * * 0-7              | BUSYBOX SUPERCRONIC
          0 3 */2 * 1              | BUSYBOX SUPERCRONIC
          0 3 1 * */2              | BUSYBOX SUPERCRONIC
          """)
  void shouldRefuseWhatTheSchedulerReadsInItsOwnWay(String expression, String refusing) {
    assertThat(
            Stream.of(CronDialect.values())
                .filter(it -> catchThrowable(() -> it.requireSameReading(expression)) != null)
                .map(CronDialect::name)
                .collect(Collectors.joining(" ")))
        .isEqualTo(refusing);
  }
}
