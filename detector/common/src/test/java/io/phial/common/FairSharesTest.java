package io.phial.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FairSharesTest {
  private static String holder(int item) {
    return "h" + item % 5;
  }

  @Test
  void shouldChooseAsASearchOfAllItemsDoes() {
    FairShares<Integer> shares = new FairShares<>();
    Map<Integer, Integer> oldestFirst = new LinkedHashMap<>();
    SplittableRandom random = new SplittableRandom(1);
    for (int step = 0; step < 5_000; step++) {
      int item = random.nextInt(15);
      oldestFirst.remove(item);
      if (random.nextBoolean()) {
        shares.remove(item);
      } else {
        oldestFirst.put(item, 1 + random.nextInt(3));
        shares.add(item, holder(item), oldestFirst.get(item));
      }
      UsageCounts held = new UsageCounts();
      oldestFirst.forEach((each, places) -> held.add(holder(each), places));
      long most = oldestFirst.isEmpty() ? 0 : held.of(held.largest());

      assertThat(shares.places()).isEqualTo(held.total());
      assertThat(shares.placesOf(holder(item))).isEqualTo(held.of(holder(item)));
      assertThat(shares.oldestOfLargest(most)).isNull();
      assertThat(shares.oldestOfLargest(0))
          .isEqualTo(
              oldestFirst.keySet().stream()
                  .filter(each -> held.of(holder(each)) == most)
                  .findFirst()
                  .orElse(null));
    }
  }
}
