package io.phial.node.cli;

import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Revokes a token, or lists the revoked ones. */
@Command(
    name = "revoke",
    description =
        "Revoke one token on all nodes and close its connections, or list the revoked ones.")
final class RevokeCommand extends QueryCommand {
  private static final String PATH = "/v1/admin/revocations";

  @Parameters(
      paramLabel = "ID",
      arity = "0..1",
      description =
          "The token's id, as the history and the log show it. With -, read the token itself from standard input. Without it, list all.")
  private String given = "";

  @Override
  public Integer call() throws IOException {
    if (given.isEmpty()) {
      JsonFields answer = api.list(PATH, "revocations");
      output.print(answer, terminal -> table(answer, terminal));
      return Main.OK;
    }
    String id = given.equals("-") ? idOfInput() : given;
    require(
        id.matches("[0-9a-f]{16}"),
        "ID must be 16 hexadecimal digits, or - to read the token from standard input");
    output.print(
        api.call("PUT", PATH + "/" + id),
        terminal ->
            "Revoked the token "
                + id
                + "; 'phial history --author "
                + id
                + "' shows what it has changed\n");
    return Main.OK;
  }

  private String idOfInput() throws IOException {
    byte[] input = System.in.readNBytes(2 * Authenticator.TOKEN_CHARS_MAX);
    String token = new String(input, StandardCharsets.UTF_8).strip();
    require(
        token.matches("[\\w-]++\\.[\\w-]++\\.[\\w-]*+"),
        "standard input must hold one token and nothing else");
    return Rights.Credential.idOf(token);
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table = new TextTable("TOKEN", "REVOKED", "BY");
    for (JsonFields one : answer.objects("revocations")) {
      table.row(
          one.text("id"),
          one.time("at").truncatedTo(ChronoUnit.SECONDS).toString(),
          one.text("author"));
    }
    return answer.list("revocations").isEmpty() ? "No token is revoked.\n" : table.render(terminal);
  }
}
