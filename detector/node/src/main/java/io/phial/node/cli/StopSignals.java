package io.phial.node.cli;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles SIGTERM, SIGINT and SIGHUP. The first signal requests a graceful stop. A second one halts
 * the process.
 *
 * <p>A shutdown hook is not enough: the JVM always exits with 143 and ignores a second signal while
 * hooks run. The JDK's signal API is unofficial, so this class calls it by reflection. It falls
 * back to a shutdown hook if the API is missing or the JVM runs with {@code -Xrs}.
 */
public final class StopSignals {
  private static final List<String> NAMES = List.of("TERM", "INT", "HUP");
  private static final int SIGNALLED = 128;
  private static final int SIGHUP = 1;

  private final CountDownLatch requested = new CountDownLatch(1);
  private final CountDownLatch finished = new CountDownLatch(1);
  private final boolean isOfProcess;
  private volatile @Nullable Runnable onHangUp;

  private StopSignals(boolean isOfProcess) {
    this.isOfProcess = isOfProcess;
  }

  /** Returns an instance that handles this process's signals once installed. */
  public static StopSignals ofProcess() {
    return new StopSignals(true);
  }

  /** Returns an instance that responds only to {@link #request}. */
  static StopSignals onRequest() {
    return new StopSignals(false);
  }

  /**
   * Installs the signal handlers.
   *
   * @param stopMillisMax a hook waits at most this long for {@link #finished}
   */
  public void install(long stopMillisMax) {
    if (!isOfProcess) {
      return;
    }
    for (String name : NAMES) {
      try {
        handle(name);
      } catch (ReflectiveOperationException | IllegalArgumentException e) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stopInHook(stopMillisMax)));
        return;
      }
    }
  }

  /** Lets SIGHUP run this instead of requesting a stop. */
  void onHangUp(Runnable action) {
    onHangUp = action;
  }

  /** Asks for a graceful stop. */
  void request() {
    requested.countDown();
  }

  /** Waits until a stop is requested. */
  void await() throws InterruptedException {
    requested.await();
  }

  /** Returns whether a stop was requested. */
  public boolean isRequested() {
    return requested.getCount() == 0;
  }

  /** Marks the graceful stop as complete. */
  public void finished() {
    finished.countDown();
  }

  private void handle(String name) throws ReflectiveOperationException {
    Class<?> signalType = Class.forName("sun.misc.Signal");
    Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
    Object signal = signalType.getConstructor(String.class).newInstance(name);
    int number = (int) signalType.getMethod("getNumber").invoke(signal);
    Object handler =
        Proxy.newProxyInstance(
            StopSignals.class.getClassLoader(),
            new Class<?>[] {handlerType},
            (proxy, method, args) -> method.getName().equals("handle") ? onSignal(number) : null);
    try {
      signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, handler);
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException("signal " + name + " is already in use", e);
    }
  }

  private @Nullable Object onSignal(int number) {
    Runnable action = onHangUp;
    if (number == SIGHUP && action != null) {
      action.run();
      return null;
    }
    if (isRequested()) {
      Runtime.getRuntime().halt(SIGNALLED + number);
    }
    request();
    return null;
  }

  private void stopInHook(long stopMillisMax) {
    request();
    try {
      finished.await(stopMillisMax, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
