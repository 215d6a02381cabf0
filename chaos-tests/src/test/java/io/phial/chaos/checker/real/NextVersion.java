package io.phial.chaos.checker.real;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.wire.FormatLevels;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * This build as a later version might be: it reads one more format level, and adds a field to the
 * formats between nodes. It prints the first such field that it reads in each format.
 */
final class NextVersion {
  static final Path THIS_JAR = Path.of("../detector/node/target/phial.jar");
  static final int LEVEL = FormatLevels.SUPPORTED.highest() + 1;
  static final List<String> FIELDS =
      List.of("+frame", "+node", "+message", "+record", "+view", "+query", "+event", "+row");

  private static final String HELPER =
      """
      package next;
      import java.nio.ByteBuffer;
      public class Field {
        static final java.util.Set<String> SEEN = java.util.concurrent.ConcurrentHashMap.newKeySet();
        public static void write(String name, ByteBuffer out) {
          io.phial.common.OptionalFields.write(200, name.getBytes(), out);
        }
        public static byte[] add(byte[] json) {
          return new String(json, java.nio.charset.StandardCharsets.UTF_8)
              .replaceFirst("^[{](?!})", "{\\"next\\":\\"+query\\",")
              .getBytes(java.nio.charset.StandardCharsets.UTF_8);
        }
        public static void read(ByteBuffer value) {
          if (value != null) read(java.nio.charset.StandardCharsets.UTF_8.decode(value).toString());
        }
        public static void read(String name) {
          if (name != null && SEEN.add(name)) System.out.println("has read " + name);
        }
      }
      """;

  /** A source file, a text in it, and what to put before that text. */
  private static final String PATCHES =
      """
      membership/wire/FormatLevels | %d); | 1 +
      common/OptionalFields | return new OptionalFields(values); | next.Field.read(values.get(200));
      membership/wire/FrameCodec | seal.seal(out, | next.Field.write("+frame", out);
      membership/wire/NodeInfoCodec | WirePrimitives.writeNumber(fields | next.Field.write("+node", fields);
      membership/wire/NodeInfoCodec | return bytes + | bytes += 7;
      core/report/MessageCodec | out.putChar(start - | next.Field.write("+message", out);
      core/record/ClientRecordCodec | return Arrays.copyOf( | next.Field.write("+record", out);
      core/placement/ViewCodec | return Arrays.copyOf( | next.Field.write("+view", out);
      node/api/Json | return MAPPER.write | if (true) return next.Field.add(MAPPER.writeValueAsBytes(value));
      node/api/Json | return value; | next.Field.read(MAPPER.readTree(json).path("next").textValue());
      node/events/EventRowCodec | return new Row.Text( | details.put("next", "+event");
      node/admin/Expectations | return new Row.Text(EXPECTATION | fields.put("next", "+row");
      node/replication/RowJsonParser | return parse.apply( | next.Field.read(new JsonObject(row.text().details()).getString("next"));
      """
          .replace("%d", Integer.toString(LEVEL - 1));

  private NextVersion() {}

  /** Compiles the patched classes into a new directory, and returns the node's class path. */
  static String build(Path directory) throws IOException {
    Path helper = Files.writeString(Files.createDirectory(directory).resolve("Field.java"), HELPER);
    List<String> args = new ArrayList<>(List.of("-proc:none", "-encoding", "UTF-8"));
    args.addAll(List.of("-d", directory.toString(), helper.toString()));
    for (String line : PATCHES.lines().toList()) {
      String[] patch = line.split(" \\| ", 3);
      String module = patch[0].substring(0, patch[0].indexOf('/'));
      Path source = Path.of("../detector", module, "src/main/java/io/phial", patch[0] + ".java");
      Path copy = directory.resolve(source.getFileName());
      if (!Files.exists(copy)) {
        args.add(Files.copy(source, copy).toString());
      }
      String text = Files.readString(copy);
      assertThat(text).as(line).containsOnlyOnce(patch[1]);
      Files.writeString(copy, text.replace(patch[1], patch[2] + patch[1]));
    }
    var compiler = ToolProvider.getSystemJavaCompiler();
    assertThat(compiler.run(null, null, null, args.toArray(String[]::new))).isZero();
    return directory + File.pathSeparator + THIS_JAR;
  }
}
