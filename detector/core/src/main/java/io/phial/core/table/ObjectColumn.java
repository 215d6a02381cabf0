package io.phial.core.table;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** An optional object for each row. It takes no memory until a row gets one. */
public final class ObjectColumn<T> {
  private @Nullable Object[] values = new Object[0];

  @SuppressWarnings("unchecked") // Only set() writes to the array.
  public @Nullable T get(int row) {
    return row < values.length ? (T) values[row] : null;
  }

  public void set(int row, @Nullable T value) {
    if (row >= values.length && value != null) {
      values = Arrays.copyOf(values, row + row / 8 + 64);
    }
    if (row < values.length) {
      values[row] = value;
    }
  }

  public void moved(int from, int to) {
    set(to, get(from));
    set(from, null);
  }
}
