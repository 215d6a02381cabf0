package io.phial.chaos.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.fail;

import io.phial.harness.Poll;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** The installed Chromium, without a window. Skips the test if it is missing. */
final class Browser implements AutoCloseable {
  static final Duration LIMIT = Duration.ofMinutes(4);
  static final int WIDE_PIXELS = 1280;
  static final int NARROW_PIXELS = 380;
  static final int LAPTOP_PIXELS = 1366;

  /** What a small laptop or a phone leaves of its height. */
  static final int LOW_PIXELS = 650;

  private static final Path SCREENSHOTS = Path.of("target/screenshots");
  private static final int TAB_STOPS_MAX = 300;

  private final ChromeDriver driver;

  Browser() {
    // Given both paths, Selenium downloads nothing.
    ChromeOptions options = new ChromeOptions().setBinary(installed("chromium"));
    File chromedriver = installed("chromedriver");
    options.addArguments(
        "--headless=new",
        "--no-sandbox", // The sandbox does not start as root or in most containers.
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--disable-back-forward-cache", // Earlier pages would count as memory of the current one.
        "--no-proxy-server",
        "--enable-features=IntensiveWakeUpThrottling:grace_period_seconds/1", // Not after minutes.
        "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
    // Hidden tabs get slow timers, as they do for users.
    options.setExperimentalOption(
        "excludeSwitches", List.of("disable-background-timer-throttling"));
    options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "SEVERE"));
    options.setScriptTimeout(LIMIT);
    ChromeDriverService.Builder service = new ChromeDriverService.Builder().withTimeout(LIMIT);
    driver = new ChromeDriver(service.usingDriverExecutable(chromedriver).build(), options);
  }

  private static File installed(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .map(directory -> new File(directory, program))
        .filter(File::canExecute)
        .findFirst()
        .orElseGet(() -> Assumptions.abort(program + " is missing: apt install chromium-driver"));
  }

  /** Loads the page anew, even if only the fragment differs from the current address. */
  void open(String url) {
    driver.get("about:blank");
    driver.get(url);
  }

  /** Hides the page by minimizing its window. Scripts can still be run in it. */
  void hide() {
    driver.manage().window().minimize();
  }

  /** Closes the tab, and continues in an empty window. */
  void closeTab() {
    String closing = driver.getWindowHandle();
    String next = driver.switchTo().newWindow(WindowType.WINDOW).getWindowHandle();
    driver.switchTo().window(closing).close();
    driver.switchTo().window(next);
  }

  String url() {
    return driver.getCurrentUrl();
  }

  /** Sets the window's width and the color scheme, {@code light} or {@code dark}. */
  void emulate(int widthPixels, String scheme) {
    emulate(widthPixels, 1000, scheme);
  }

  void emulate(int widthPixels, int heightPixels, String scheme) {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of(
            "width", widthPixels, "height", heightPixels, "deviceScaleFactor", 1, "mobile", false));
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    run("await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
  }

  /** Runs the body of an asynchronous function in the page and returns its result. */
  Object run(String script, Object... arguments) {
    return driver.executeScript("return (async () => {" + script + "})()", arguments);
  }

  long number(String expression) {
    return ((Number) run("return " + expression)).longValue();
  }

  /** Returns the texts of the visible matches. Reads them in one step, as the page changes. */
  List<String> texts(String selector) {
    String script =
        """
        return [...document.querySelectorAll(arguments[0])]
          .filter((element) => element.checkVisibility())
          .map((element) => element.innerText ?? element.textContent);
        """;
    return strings(run(script, selector));
  }

  /** Waits for a visible element that contains all these texts. */
  void await(String selector, String... parts) throws InterruptedException {
    until(
        selector + " " + List.of(parts),
        () -> texts(selector).stream().anyMatch(text -> Stream.of(parts).allMatch(text::contains)));
  }

  void until(String what, Poll.Question condition) throws InterruptedException {
    if (!Poll.until(LIMIT, condition)) {
      fail("%s did not show %s, but:%n%s", url(), what, texts("body"));
    }
  }

  /** Presses Tab until a matching element has the focus, then types the keys. */
  void tabToAndType(String selector, CharSequence... keys) {
    for (int stops = 0; !hasFocus(selector); stops++) {
      if (stops == TAB_STOPS_MAX) {
        fail("the Tab key does not reach %s on %s", selector, url());
      }
      new Actions(driver).sendKeys(Keys.TAB).perform();
    }
    new Actions(driver).sendKeys(keys).perform();
  }

  boolean hasFocus(String selector) {
    return (Boolean) run("return document.activeElement.matches(arguments[0])", selector);
  }

  /** Returns the serious and critical findings of axe. */
  List<String> accessibilityViolations() throws IOException {
    if ((Boolean) run("return !window.axe")) {
      try (InputStream axe = Browser.class.getResourceAsStream("/axe.min.js")) {
        driver.executeScript(new String(axe.readAllBytes(), UTF_8));
      }
    }
    String script =
        """
        const { violations } = await axe.run({ resultTypes: ["violations"], preload: false });
        return violations
          .filter(({ impact }) => impact === "serious" || impact === "critical")
          .map(({ id, nodes }) => `${id} at ${nodes[0].html}: ${nodes[0].failureSummary}`);
        """;
    return strings(run(script));
  }

  /** Returns the size of the JavaScript heap after a garbage collection. */
  long liveHeapBytes() {
    // The page allocates between the two commands, so the least of several readings counts.
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      driver.executeCdpCommand("HeapProfiler.collectGarbage", Map.of());
      Object used = driver.executeCdpCommand("Runtime.getHeapUsage", Map.of()).get("usedSize");
      least = Math.min(least, ((Number) used).longValue());
    }
    return least;
  }

  /** Counts the DOM nodes that survive a garbage collection, including detached ones. */
  long liveDomNodes() {
    driver.executeCdpCommand("HeapProfiler.collectGarbage", Map.of());
    Object nodes = driver.executeCdpCommand("Memory.getDOMCounters", Map.of()).get("nodes");
    return ((Number) nodes).longValue();
  }

  /** Returns the console's errors since the last call. */
  List<String> takeErrors() {
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .map(LogEntry::getMessage)
        .toList();
  }

  /** Takes screenshots, wide and narrow, light and dark, and returns what is wrong in them. */
  List<String> inspect(String view) throws IOException {
    return inspect(view, WIDE_PIXELS, 1000, List.of("light", "dark"));
  }

  /** As {@link #inspect}, on a small laptop and a phone. Then returns to the window's size. */
  List<String> inspectLow(String view) throws IOException {
    int width = (int) number("innerWidth");
    List<String> problems = inspect(view, LAPTOP_PIXELS, LOW_PIXELS, List.of("light"));
    emulate(width, LOW_PIXELS, "light");
    return problems;
  }

  private List<String> inspect(String view, int widePixels, int heightPixels, List<String> schemes)
      throws IOException {
    List<String> problems = new ArrayList<>();
    for (int width : List.of(widePixels, NARROW_PIXELS)) {
      for (String scheme : schemes) {
        String name = view + "-" + width + "-" + scheme;
        emulate(width, heightPixels, scheme);
        screenshot(name);
        accessibilityViolations().forEach(found -> problems.add(name + ": " + found));
        brokenWords().forEach(word -> problems.add(name + " breaks " + word));
        long excess =
            number("document.documentElement.scrollWidth - document.documentElement.clientWidth");
        if (excess > 0) {
          problems.add(name + " is " + excess + " pixels too wide");
        }
      }
    }
    return problems;
  }

  /**
   * Returns the words that span two lines or stick out of their table cell. Runs of more than 20
   * letters are no words, and must break so that they do not widen the page.
   */
  List<String> brokenWords() {
    String script =
        """
        const broken = new Set();
        const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
        for (let text; (text = texts.nextNode()); ) {
          if (text.parentElement.closest(".spoken")) continue;
          const cell = text.parentElement.closest("th, td")?.getBoundingClientRect();
          for (const { 0: word, index } of text.data.matchAll(/[\\p{L}\\p{N}]+/gu)) {
            const range = new Range();
            range.setStart(text, index);
            range.setEnd(text, index + word.length);
            const parts = [...range.getClientRects()].filter(({ width }) => width > 0);
            const isOff = ({ top, right }) => top > parts[0].top + 4 || right > cell?.right + 1;
            if (word.length <= 20 && parts.some(isOff)) broken.add(`"${word}" in "${text.data}"`);
          }
        }
        return [...broken];
        """;
    return strings(run(script));
  }

  void screenshot(String name) throws IOException {
    Files.createDirectories(SCREENSHOTS);
    Files.write(SCREENSHOTS.resolve(name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
  }

  private static List<String> strings(Object list) {
    return ((List<?>) list).stream().map(String::valueOf).toList();
  }

  @Override
  public void close() {
    driver.quit();
  }

  /** Clicks the first visible match that contains a text, as a mouse would. */
  void click(String selector, String text) throws InterruptedException {
    find(selector, text).click();
  }

  /** Clicks the match twice in quick succession. */
  void doubleClick(String selector, String text) throws InterruptedException {
    run("arguments[0].scrollIntoView({ block: 'center' })", find(selector, text));
    new Actions(driver).doubleClick(find(selector, text)).perform();
  }

  /** Answers the open dialog, which must contain all these texts, and waits until it has gone. */
  void answer(String button, String... parts) throws InterruptedException {
    await("dialog", parts);
    click("dialog button", button);
    until("no dialog", () -> texts("dialog").isEmpty());
  }

  /** Waits until the first match lies wholly within the window. */
  void awaitInView(String selector) throws InterruptedException {
    String script =
        """
        const box = document.querySelector(arguments[0])?.getBoundingClientRect();
        return Boolean(box && box.height > 0 && box.top >= 0 && box.bottom <= innerHeight);
        """;
    until(selector + " within the window", () -> (Boolean) run(script, selector));
  }

  String valueOf(String name) throws InterruptedException {
    await("[name=" + name + "]");
    return (String) run("return document.querySelector(`[name=${arguments[0]}]`).value", name);
  }

  private WebElement find(String selector, String text) throws InterruptedException {
    await(selector, text);
    String script =
        "return [...document.querySelectorAll(arguments[0])].find((one) => one.checkVisibility() && one.innerText.includes(arguments[1]))";
    return (WebElement) run(script, selector, text);
  }

  /** Replaces the text of a form's field. */
  void fill(String name, String text) throws InterruptedException {
    await("[name=" + name + "]");
    WebElement field = driver.findElement(By.name(name));
    field.clear();
    field.sendKeys(text);
  }

  void deleteCookies() {
    driver.executeCdpCommand("Network.clearBrowserCookies", Map.of());
  }
}
