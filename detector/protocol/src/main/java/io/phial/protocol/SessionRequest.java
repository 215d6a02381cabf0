package io.phial.protocol;

import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Encodes a hello as {@code POST /v1/sessions} and a welcome as its response. Thread-safe. */
public final class SessionRequest {
  private static final HexFormat HEX = HexFormat.of();
  private static final HexFormat PERCENT = HEX.withUpperCase().withPrefix("%");
  private static final Pattern RESERVED = Pattern.compile("[^\\w.-]+");
  private static final Pattern SESSION = field("session", "\"([0-9a-f]{8})\"");
  private static final Pattern KEY = field("key", "\"([0-9a-f]{32})\"");
  private static final Pattern TICKET = field("ticket", "\"([0-9a-f]{16})\"");
  private static final Pattern INTERVAL = field("intervalMs", "([0-9]{1,8})");
  private static final Pattern FIRST_BEAT = field("firstBeatMs", "([0-9]{1,8})");
  private static final Pattern QUIET_MAX = field("quietMaxMs", "([0-9]{1,8})");

  private SessionRequest() {}

  /** Returns the request's path and query. */
  public static String target(Hello hello) {
    ClientTraits traits = hello.traits();
    String mode = traits.mode().name().toLowerCase(Locale.ROOT);
    int nat = traits.natLimitSeconds();
    return "/v1/sessions?id="
        + percentEncode(hello.id())
        + (hello.intervalMillis() == 0 ? "" : "&interval=" + hello.intervalMillis() + "ms")
        + (hello.incarnation() == 0 ? "" : "&incarnation=" + hello.incarnation())
        + (traits.profile().isEmpty() ? "" : "&profile=" + traits.profile())
        + (traits.mode() == ClientTraits.Mode.UNSAID ? "" : "&mode=" + mode)
        + (traits.zone().isEmpty() ? "" : "&zone=" + traits.zone())
        + (traits.machine().isEmpty() ? "" : "&machine=" + traits.machine())
        + (traits.address().isEmpty() ? "" : "&address=" + percentEncode(traits.address()))
        + (nat == ClientTraits.UNSAID ? "" : "&nat=" + nat + "s")
        + (traits.graceMillis() == 0 ? "" : "&grace=" + traits.graceMillis() + "ms");
  }

  /** Returns the response's body. It holds the key, so never log it. */
  public static String json(Welcome welcome) {
    byte[] key = new byte[SessionKey.BYTES];
    welcome.key().write(key, 0);
    long ticket = welcome.ticket();
    return String.format(
        Locale.ROOT,
        "{\"session\":\"%08x\",\"key\":\"%s\"%s,\"intervalMs\":%d%s%s}",
        welcome.session(),
        HEX.formatHex(key),
        ticket == SessionTickets.NONE ? "" : ",\"ticket\":\"" + HEX.toHexDigits(ticket) + "\"",
        welcome.intervalMillis(),
        welcome.firstBeatMillis() < 0 ? "" : ",\"firstBeatMs\":" + welcome.firstBeatMillis(),
        welcome.limitsQuiet() ? ",\"quietMaxMs\":" + welcome.quietMillisMax() : "");
  }

  /** Reads the response's body; null if it lacks a valid session, key or interval. */
  public static @Nullable Welcome welcome(long nonce, String json) {
    int session = HexFormat.fromHexDigits(find(SESSION, json, "0"));
    String key = find(KEY, json, "");
    int millis = Integer.parseInt(find(INTERVAL, json, "0"));
    if (session == 0 || key.isEmpty() || millis == 0 || !ClientIds.isInterval(millis)) {
      return null;
    }
    String anySilence = Integer.toString(BeatCodec.SILENCE_MILLIS_MAX);
    return new Welcome(
            nonce,
            session,
            SessionKey.read(HEX.parseHex(key), 0),
            millis,
            Math.min(millis, Integer.parseInt(find(FIRST_BEAT, json, "-1"))),
            HexFormat.fromHexDigitsToLong(find(TICKET, json, "0")))
        .withQuietMillisMax(Integer.parseInt(find(QUIET_MAX, json, anySilence)));
  }

  private static String percentEncode(String value) {
    return RESERVED
        .matcher(value)
        .replaceAll(found -> PERCENT.formatHex(found.group().getBytes(StandardCharsets.UTF_8)));
  }

  private static Pattern field(String name, String value) {
    return Pattern.compile("\"" + name + "\"\\s*:\\s*" + value + "\\s*[,}]");
  }

  private static String find(Pattern field, String json, String absent) {
    Matcher found = field.matcher(json);
    return found.find() ? found.group(1) : absent;
  }
}
