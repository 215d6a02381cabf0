package io.phial.chaos.checker.real;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.ClientLink.Kind;
import io.phial.chaos.checker.ClientLink.Message;
import io.phial.chaos.checker.ClientLink.Sender;
import io.phial.chaos.checker.DeclaredTiming;
import io.phial.chaos.checker.MqttDevices;
import io.phial.chaos.checker.Story;
import io.phial.protocol.CheckResults;
import io.phial.testkit.Mqtt;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The framing of each protocol on top of TCP, written from {@code docs/reference/protocol.md}. One
 * character stands for one byte.
 */
enum ClientFraming {
  HTTP {
    @Override
    Exchange encode(Sender sender, Message message, String token) {
      String path = " /v1/clients/" + sender.id() + "/beat";
      String run =
          (path + "?" + keys(sender, message, "&"))
              + ("&max-run=" + sender.timing().runMillisMax() + "ms");
      String expectation = " /v1/expectations/" + sender.id();
      String request =
          switch (message.kind()) {
            case BEAT, QUIET -> "PUT" + path + "?" + keys(sender, message, "&");
            case GOODBYE -> "DELETE" + path;
            case RUN -> "PUT" + run + "&run=start";
            case SUCCESS -> "PUT" + run + "&exit=0";
            case FAILURE ->
                "DELETE" + run + "&failure=" + ClientLink.FAILURE_REASON.replace(' ', '+');
            case EXPECT -> "PUT" + expectation;
            case GROUP -> "PUT" + expectation + "?min=" + Story.GROUP_MIN;
            case FORGET -> "DELETE" + expectation;
          };
      String head = head(token) + "Connection: close\r\nContent-Length: 0\r\n\r\n";
      String body = message.kind() == Kind.FORGET ? ".*\"retired\":true" : "";
      return new Exchange(request + head, Pattern.compile("(?s)HTTP/1.1 2" + body));
    }
  },

  TCP {
    @Override
    Exchange greeting(Sender sender, Message first, String token) {
      boolean namesNobody = first.kind() == Kind.GOODBYE || first.kind() == Kind.FAILURE;
      Exchange name = namesNobody ? encode(sender, new Message(Kind.BEAT, 0, 0), token) : NOTHING;
      String auth = token.isEmpty() ? "" : "AUTH " + token + "\n";
      return new Exchange(auth + name.request(), name.acknowledgement());
    }

    @Override
    Exchange encode(Sender sender, Message message, String token) {
      String beat = "HEARTBEAT " + sender.id() + " " + keys(sender, message, " ") + "\n";
      return switch (message.kind()) {
        case BEAT -> Exchange.of(beat + line(message.results()), "ACK\n");
        case QUIET -> Exchange.of(beat + "PING\n", "ACK\nPONG\n");
        case GOODBYE -> Exchange.of("BYE\n", "OK\n");
        default ->
            Exchange.of(
                line(message.results()) + "GONE " + ClientLink.FAILURE_REASON + "\n", "OK\n");
      };
    }
  },

  /** Only messages count as beats, so the client need not answer pings. */
  WEBSOCKET {
    @Override
    Exchange greeting(Sender sender, Message first, String token) {
      String keys = keys(sender, new Message(Kind.BEAT, 0, 0), "&");
      String request =
          ("GET /v1/beat?count=messages&id=" + sender.id() + "&" + keys + head(token))
              + "Connection: Upgrade\r\nUpgrade: websocket\r\n"
              + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
      return new Exchange(request, Pattern.compile("(?s)HTTP/1.1 101.*?\r\n\r\n"));
    }

    @Override
    Exchange encode(Sender sender, Message message, String token) {
      return switch (message.kind()) {
        case BEAT -> new Exchange(frame("HEARTBEAT"), ACK_FRAME);
        case QUIET -> new Exchange(frame("QUIET " + message.quietMillis() + "ms"), ACK_FRAME);
        default -> new Exchange(frame("BYE"), NORMAL_CLOSE_FRAME);
      };
    }

    // A short text frame with a mask of zeros.
    private String frame(String text) {
      return "\201" + (char) (0x80 | text.length()) + "\0\0\0\0" + text;
    }
  },

  /** Version 3.1.1, which has no incarnation and no grace. */
  MQTT {
    @Override
    Exchange greeting(Sender sender, Message first, String token) {
      int flags = Mqtt.CLEAN | (token.isEmpty() ? 0 : 0xC0); // user name and password
      byte[] head = {Mqtt.V311, (byte) flags, 0, (byte) (sender.timing().intervalMillis() / 1_000)};
      byte[] login =
          token.isEmpty() ? new byte[0] : Mqtt.joined(Mqtt.string("any"), Mqtt.string(token));
      byte[] connect =
          Mqtt.packet(0x10, Mqtt.string("MQTT"), head, Mqtt.string(sender.id()), login);
      return Exchange.of(new String(connect, ISO_8859_1), "\40\2\0\0"); // CONNACK
    }

    @Override
    Exchange encode(Sender sender, Message message, String token) {
      return switch (message.kind()) {
        case BEAT -> Exchange.of("\300\0", "\320\0"); // PINGREQ, PINGRESP
        case QUIET -> {
          byte[] topic = Mqtt.string("phial/quiet/" + sender.id());
          byte[] silence = (message.quietMillis() + "ms").getBytes(ISO_8859_1);
          byte[] publish = Mqtt.packet(0x32, topic, Mqtt.number(1), silence); // QoS 1
          yield Exchange.of(new String(publish, ISO_8859_1), "\100\2\0\1"); // PUBACK
        }
        default -> new Exchange("\340\0", null); // DISCONNECT
      };
    }
  },

  /** A device with a last will. It has no keep-alive, so the broker never notices a hang. */
  BROKER {
    @Override
    Exchange greeting(Sender sender, Message first, String token) {
      byte[] head = {Mqtt.V311, Mqtt.CLEAN | Mqtt.WILL, 0, 0};
      byte[] connect =
          Mqtt.packet(
              0x10,
              Mqtt.string("MQTT"),
              head,
              Mqtt.string(sender.id()),
              topic("will/", sender),
              Mqtt.string("offline"));
      return Exchange.of(new String(connect, ISO_8859_1), "\40\2\0\0"); // CONNACK
    }

    @Override
    Exchange encode(Sender sender, Message message, String token) {
      byte[] publish = Mqtt.packet(0x32, topic("beat/", sender), Mqtt.number(1)); // QoS 1
      return Exchange.of(new String(publish, ISO_8859_1), "\100\2\0\1"); // PUBACK
    }

    private byte[] topic(String start, Sender sender) {
      return Mqtt.string(start + sender.id().substring(MqttDevices.PREFIX.length()));
    }
  };

  private static final Exchange NOTHING = Exchange.of("", "");
  private static final Pattern NORMAL_CLOSE_FRAME = Pattern.compile("(?s)\\x88.\\x03\\xE8"); // 1000
  private static final Pattern ACK_FRAME = Pattern.compile("\\x81\\x03ACK");

  /**
   * What to write, and what to wait for.
   *
   * @param acknowledgement found in what the node sends next; null if the protocol has none
   */
  record Exchange(String request, @Nullable Pattern acknowledgement) {
    static Exchange of(String request, String acknowledgement) {
      return new Exchange(request, Pattern.compile(acknowledgement, Pattern.LITERAL));
    }
  }

  /** Returns what a new connection needs before its first message. The token may be empty. */
  Exchange greeting(Sender sender, Message first, String token) {
    return NOTHING;
  }

  abstract Exchange encode(Sender sender, Message message, String token);

  /** Returns the results of checks as TCP has them, or an empty text. */
  static String line(@Nullable CheckResults it) {
    return it == null
        ? ""
        : ("CHECKS count=" + it.count() + " failed=" + Long.toHexString(it.failed()))
            + (" period=" + it.periodMillis() + "ms reason=" + it.cause() + "\n");
  }

  private static String head(String token) {
    String login = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
    return " HTTP/1.1\r\nHost: localhost\r\n" + login;
  }

  private static String keys(Sender sender, Message message, String separator) {
    DeclaredTiming timing = sender.timing();
    String keys =
        timing.isCron()
            ? "cron=" + DeclaredTiming.CRON.replace(' ', '+')
            : "interval=" + timing.intervalMillis() + "ms";
    keys += " incarnation=" + sender.incarnation();
    keys += timing.graceMillis() > 0 ? " grace=" + timing.graceMillis() + "ms" : "";
    keys += message.kind() == Kind.QUIET ? " quiet=" + message.quietMillis() + "ms" : "";
    return keys.replace(" ", separator);
  }
}
