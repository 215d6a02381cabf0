package io.phial.node.config;

import java.lang.reflect.RecordComponent;
import java.util.Arrays;

/** Lets a test change a limit that is not a setting. */
public final class ConfigOverride {
  private ConfigOverride() {}

  /**
   * Copies a record with another value at a path of components, such as {@code gossip.idleTimeout}.
   */
  @SuppressWarnings("unchecked") // The copy has the class of the original.
  public static <T> T with(T original, String path, Object value) {
    String[] steps = path.split("[.]", 2);
    RecordComponent[] parts = original.getClass().getRecordComponents();
    int at = Arrays.stream(parts).map(RecordComponent::getName).toList().indexOf(steps[0]);
    if (at < 0) {
      throw new IllegalArgumentException("no component " + path);
    }
    Class<?>[] types = new Class<?>[parts.length];
    Object[] values = new Object[parts.length];
    try {
      for (int i = 0; i < parts.length; i++) {
        types[i] = parts[i].getType();
        values[i] = parts[i].getAccessor().invoke(original);
      }
      values[at] = steps.length == 1 ? value : with(values[at], steps[1], value);
      return (T) original.getClass().getConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(path, e);
    }
  }
}
