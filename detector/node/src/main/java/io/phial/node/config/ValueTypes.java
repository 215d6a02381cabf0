package io.phial.node.config;

import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.common.AddressCharacterException;
import io.phial.common.Secret;
import io.phial.membership.wire.KeyRing;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The value types that settings use. */
final class ValueTypes {
  static final String UNITS = " (a number with ns, us, ms, s, m, h or d)";

  private static final String OCTET = "(25[0-5]|2[0-4]\\d|[01]?\\d?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
  private static final Pattern HOST_NAME =
      Pattern.compile("\\w[\\w-]{0,62}(\\.\\w[\\w-]{0,62})*\\.?");
  private static final Pattern ENDS_IN_URL_PATH = Pattern.compile("://[^\\s/?]*[/?]\\S*$");
  private static final Pattern STARTS_ITEM = Pattern.compile("$|\\s|(\\S+\\s+)?\\w+://");

  private ValueTypes() {}

  private static <T> ValueType<T> checked(
      String bound, Function<String, T> reader, Predicate<T> valid) {
    return new ValueType<>(
        bound,
        text -> {
          T value = reader.apply(text);
          require(valid.test(value));
          return value;
        });
  }

  private static ValueType<String> text(String bound, Predicate<String> valid) {
    return checked(bound, text -> text, valid);
  }

  /** A list that is written with commas. Its bound starts with the maximum number of items. */
  private static <T> ValueType<List<T>> list(
      int max, String what, Function<String, List<T>> reader, Predicate<List<T>> valid) {
    return checked("at most " + max + " " + what, reader, valid);
  }

  private static ValueType<List<String>> list(int max, String what, Predicate<List<String>> valid) {
    return list(max, what, text -> words(text, max), valid);
  }

  static ValueType<Integer> integer(int min, int max) {
    return checked(min + " to " + max, Integer::valueOf, n -> n >= min && n <= max);
  }

  /** A port number or {@code off}. */
  static ValueType<Integer> port() {
    ValueType<Integer> number = integer(0, 65_535);
    return new ValueType<>(
        number.bound() + " or off",
        text ->
            // A template that follows YAML 1.1 turns off into false.
            text.matches("(?i)off|false")
                ? Integer.valueOf(ClientProtocolSettings.OFF)
                : number.parse(text));
  }

  /** A list of entries. They mask their own secrets. */
  static <T> ValueType<List<T>> entries(String what, EntrySchema<T> schema) {
    String bound = schema.countMax() == 1 ? what : "at most " + schema.countMax() + " " + what;
    return new ValueType<>(bound, schema::parse, true, schema);
  }

  static ValueType<Integer> wholeNumber() {
    return checked("a whole number", Integer::valueOf, n -> true);
  }

  static ValueType<Duration> anyDuration() {
    return new ValueType<>("a duration such as 90s or 2h30m", Durations::parse);
  }

  /** The address of an MQTT broker; empty if unset. */
  static ValueType<String> brokerUrl() {
    return text(
        "mqtt://host[:port] or mqtts://host[:port], without credentials",
        text -> text.isEmpty() || BrokerSettings.addressOf(text).port() > 0);
  }

  /** A user name or a password. */
  static ValueType<String> credential() {
    return text("at most 4096 characters", text -> text.length() <= 4096 && text.indexOf('\0') < 0);
  }

  static ValueType<Secret> password() {
    return secret(credential());
  }

  private static ValueType<Secret> secret(ValueType<String> text) {
    return new ValueType<>(text.bound(), text.reader().andThen(Secret::of), true);
  }

  static ValueType<List<TopicPattern>> topics(TopicPattern.Kind kind) {
    return list(
        64,
        "topic filters with " + kind.rule + ", separated by commas",
        text -> each(words(text, 64), word -> TopicPattern.parse(word, kind)),
        all -> true);
  }

  /** The start of ids. It holds their whole tenant, so that the rest cannot choose one. */
  static ValueType<String> tenantPrefix() {
    return text(
        "the start of an id up to a slash, such as mqtt/",
        text -> text.isEmpty() || (text.matches("[^/*]+/([^*]*/)?") && ClientIds.isValid(text)));
  }

  /** Reads each item of a list. A failure names the item. */
  private static <T> List<T> each(List<String> items, Function<String, T> reader) {
    List<T> found = new ArrayList<>();
    for (String item : items) {
      try {
        found.add(reader.apply(item.strip()));
      } catch (IllegalArgumentException e) {
        throw new InvalidListItemException(item.strip(), found.size() + 1, e);
      }
    }
    return List.copyOf(found);
  }

  static ValueType<Double> decimal(double min, double max) {
    String bound = number(min) + " to " + number(max);
    return checked(bound, Double::valueOf, n -> n >= min && n <= max);
  }

  static ValueType<Duration> duration(String min, String max) {
    Duration least = Durations.parse(min);
    Duration most = Durations.parse(max);
    Predicate<Duration> valid = value -> value.compareTo(least) >= 0 && value.compareTo(most) <= 0;
    return checked("a duration of " + min + " to " + max + UNITS, Durations::parse, valid);
  }

  static ValueType<Boolean> truth() {
    return new ValueType<>(
        "true or false",
        text ->
            // The words of YAML 1.1, which its tools also write.
            switch (text.toLowerCase(Locale.ROOT)) {
              case "true", "yes", "on" -> true;
              case "false", "no", "off" -> false;
              default -> throw new IllegalArgumentException("out of bounds");
            });
  }

  static <E extends Enum<E>> ValueType<E> choice(Class<E> type) {
    List<String> words =
        List.of(type.getEnumConstants()).stream()
            .map(word -> word.name().toLowerCase(Locale.ROOT))
            .toList();
    return new ValueType<>(
        String.join(", ", words.subList(0, words.size() - 1))
            + " or "
            + words.get(words.size() - 1),
        text -> {
          require(words.contains(text.toLowerCase(Locale.ROOT)));
          return Enum.valueOf(type, text.toUpperCase(Locale.ROOT));
        });
  }

  /** A node, zone or cluster name. */
  static ValueType<String> label(int charactersMin, int charactersMax) {
    String form = String.format(Locale.ROOT, "[A-Za-z0-9._-]{%d,%d}", charactersMin, charactersMax);
    String bound = charactersMin + " to " + charactersMax + " characters of A-Z a-z 0-9 . _ -";
    return text(bound, label -> label.matches(form));
  }

  static ValueType<String> serviceAccount() {
    return text("NAMESPACE/ACCOUNT", name -> name.matches("([a-z0-9-]{1,63}/[a-z0-9.-]{1,253})?"));
  }

  /** A file path. Does not check that the file is readable. */
  static ValueType<String> path() {
    return text(
        "a path of at most 4096 characters",
        path -> path.length() <= 4096 && path.indexOf('\0') < 0 && !Secret.looksLikeKey(path));
  }

  /**
   * A numeric address. Host names are rejected because lookups can block and results can change.
   */
  static ValueType<String> address(boolean mayBeEmpty) {
    return new ValueType<>(
        "a numeric IPv4 or IPv6 address" + (mayBeEmpty ? " or empty" : ""),
        text -> {
          require((mayBeEmpty && text.isEmpty()) || isNumeric(text));
          return canonical(text);
        });
  }

  /** Node addresses in the syntax of {@link #endpoint}. */
  static ValueType<List<String>> hosts(int max) {
    return list(
        max,
        "of host or host:port, separated by commas",
        all -> each(all, host -> endpoint(host, 1)).size() == all.size());
  }

  /** HTTP or HTTPS URLs that may hold secrets. Neither errors nor listings show those. */
  static ValueType<List<Url>> urls(int max) {
    String what = "http or https addresses, separated by commas";
    return list(max, what, text -> itemsWithUrls(text, max, Url::parseWithUser), all -> true)
        .withSecrets();
  }

  /** No proxy or one, which may have a password. As for curl, its scheme is optional. */
  static ValueType<List<Url>> proxy() {
    return new ValueType<>(
        "empty or a proxy such as http://user:password@proxy:3128",
        text -> {
          if (text.isEmpty()) {
            return List.of();
          }
          Url url = Url.parseWithUser(text.contains("://") ? text : "http://" + text);
          require(!url.isTls());
          return List.of(url);
        },
        true);
  }

  static ValueType<String> noProxy() {
    return text(
        "domains, addresses or networks, separated by commas", text -> text.matches("[\\s!-~]*"));
  }

  /** An HTTP or HTTPS URL that holds no secret; empty if unset. */
  static ValueType<String> url() {
    return text(
        "an http or https address without a query",
        text -> text.isEmpty() || (Url.parse(text).isHttp() && !text.matches(".*[?#].*")));
  }

  /** A place to read public keys from. Over plain HTTP, others could replace them. */
  static ValueType<String> keyLocation() {
    return text("a file or https URL (http only on loopback)", ValueTypes::isKeyLocation);
  }

  static ValueType<List<String>> keyLocations(int max) {
    return list(
        max,
        "files or https URLs (http only on loopback), separated by commas",
        all -> all.stream().allMatch(ValueTypes::isKeyLocation));
  }

  private static boolean isKeyLocation(String text) {
    return !path().parse(text).contains("://")
        || httpUrl(text).startsWith("https:")
        || isLoopback(endpoint(Url.parse(text).host() + ":1", 1).host());
  }

  static ValueType<List<String>> issuers(int max) {
    return list(
        max,
        "https URLs (http only on loopback) or ISSUER=KEYS, separated by commas",
        all -> all.stream().allMatch(ValueTypes::isIssuer));
  }

  private static boolean isIssuer(String text) {
    return text.matches("[^=?#]+=[^?#]+|https?://[^=?#]+")
        && isKeyLocation(text.substring(text.indexOf('=') + 1));
  }

  static ValueType<List<String>> names(int max) {
    return list(
        max,
        "names, separated by commas; at least one",
        all -> String.join("", all).matches("\\P{Cntrl}+"));
  }

  /** See RFC 6749, section 3.3. */
  static ValueType<List<String>> scopes(int max) {
    return list(
        max,
        "scopes, separated by commas",
        all -> all.stream().allMatch(one -> one.matches("[!#-\\[\\]-~]+")));
  }

  static ValueType<List<String>> serviceAccounts(int max) {
    return list(
        max,
        "of NAMESPACE/ACCOUNT or NAMESPACE/*, separated by commas",
        all -> all.stream().allMatch(one -> one.matches("[a-z0-9-]+/(\\*|[a-z0-9.-]+)")));
  }

  /** Web origins, converted to the spelling that browsers send. */
  static ValueType<List<String>> origins(int max) {
    return list(
        max,
        "of * or scheme://host[:port], separated by commas",
        text -> each(words(text, max), ValueTypes::origin),
        all -> all.stream().allMatch(one -> one.matches("\\*|[a-z-]+://[\\w.:\\[\\]-]+")));
  }

  private static String origin(String text) {
    String lower = text.toLowerCase(Locale.ROOT);
    return lower.replaceFirst(lower.startsWith("https:") ? "(:443)?/?$" : "(:80)?/?$", "");
  }

  /** Unique names of custom profiles. */
  static ValueType<List<String>> networks(int max) {
    return list(
        max, "networks such as 10.1.0.0/16", all -> all.stream().allMatch(ValueTypes::isNetwork));
  }

  private static boolean isNetwork(String text) {
    String[] parts = text.split("/", -1);
    return parts.length == 2
        && isNumeric(parts[0])
        && parts[1].matches("[0-9]{1,3}")
        && Integer.parseInt(parts[1]) <= (parts[0].contains(":") ? 128 : 32);
  }

  static ValueType<List<String>> profiles(int max) {
    return list(
        max,
        "unique names (1 to 16 characters of a-z 0-9 -) that are not built in",
        all -> all.stream().filter(ProfileSettings::isCustom).distinct().count() == all.size());
  }

  /** Client id prefixes. */
  static ValueType<List<String>> prefixes(int max) {
    return list(
        max,
        "id prefixes of 1 to 128 bytes of printable UTF-8",
        all -> all.stream().allMatch(word -> ClientIds.textProblem(word) == null));
  }

  private static List<String> words(String text, int max) {
    List<String> found = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      if (!part.isBlank()) {
        found.add(part.strip());
      }
    }
    require(found.size() <= max);
    return List.copyOf(found);
  }

  /** Parses a list. A comma in a URL's path or query stays there, unless a new item follows it. */
  private static <T> List<T> itemsWithUrls(String text, int max, Function<String, T> reader) {
    List<String> items = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      int last = items.size() - 1;
      if (last >= 0
          && !STARTS_ITEM.matcher(part).lookingAt()
          && ENDS_IN_URL_PATH.matcher(items.get(last)).find()) {
        items.set(last, items.get(last) + "," + part);
      } else {
        items.add(part);
      }
    }
    items.removeIf(String::isBlank);
    require(items.size() <= max);
    return each(items, reader);
  }

  private static String httpUrl(String text) {
    require(text.length() <= 2048 && Url.parse(text).isHttp());
    return text;
  }

  /** Hexadecimal digits; empty when not given. */
  static ValueType<Secret> hex() {
    return new ValueType<>(
        "32 to 128 hexadecimal digits",
        text -> {
          require(text.matches("(\\p{XDigit}{32,128})?"));
          return new Secret(HexFormat.of().parseHex(text), false);
        },
        true);
  }

  /** Gossip encryption keys as text; empty if unset. */
  static ValueType<Secret> keys() {
    return secret(
        text(
            "1 to 16 of id:base64 (ids 1 to 255, keys of 16 or 32 bytes) and one cluster:ID, separated"
                + " by commas",
            text -> text.isEmpty() || !KeyRing.parse(text).ids().isEmpty()));
  }

  /** Takes an address in its canonical spelling. */
  static boolean isLoopback(String address) {
    return address.equals("::1") || (address.startsWith("127.") && isNumeric(address));
  }

  static boolean isWildcard(String address) {
    return address.equals("0.0.0.0") || address.matches("[0:]+");
  }

  /**
   * Parses an address without resolving its host name.
   *
   * @param text {@code host}, {@code host:port} or {@code [v6]:port}
   * @param otherwise the port when none is given
   */
  static Endpoint endpoint(String text, int otherwise) {
    AddressCharacterException.checkHost(text);
    boolean hasPort = text.indexOf(':') >= 0 && !isIpV6(text);
    Endpoint parsed = Endpoint.parse(hasPort ? text : text + ":" + otherwise);
    // localhost is common and needs no lookup.
    Endpoint found =
        parsed.host().equals("localhost") ? new Endpoint("127.0.0.1", parsed.port()) : parsed;
    require(isNumeric(found.host()) || isName(found.host()));
    return new Endpoint(canonical(found.host()), found.port());
  }

  /** Nodes compare addresses as text, so IPv6 gets one spelling (RFC 5952); a zone is kept. */
  private static String canonical(String host) {
    return isIpV6(host) && host.indexOf('%') < 0
        ? NetUtil.toAddressString(NetUtil.createInetAddressFromIpAddressString(host))
        : host;
  }

  private static boolean isNumeric(String address) {
    return IPV4.matcher(address).matches() || isIpV6(address);
  }

  // Loading NetUtil starts the logging and lists the interfaces, which slows down short commands.
  private static boolean isIpV6(String text) {
    return text.indexOf(':') != text.lastIndexOf(':') && NetUtil.isValidIpV6Address(text);
  }

  // Text with a colon, or with only digits and dots, is a mistyped address.
  private static boolean isName(String host) {
    return host.length() <= 253 && HOST_NAME.matcher(host).matches() && !host.matches("[0-9.]+");
  }

  private static String number(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e9
        ? String.valueOf((long) value)
        : String.valueOf(value);
  }

  static void require(boolean holds) {
    if (!holds) {
      throw new IllegalArgumentException("out of bounds");
    }
  }
}
