package io.phial.node.cli;

import io.phial.client.access.NodeApi;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes an expectation, retires a job or a DEAD service, or declares a node gone. */
@Command(
    name = "forget",
    description = {
      "Stop expecting a client or a group, and forget a job or a DEAD service with its alert.",
      "With the admin right, also forget a silent node that will not return."
    })
final class ForgetCommand extends QueryCommand {

  @Parameters(paramLabel = "ID", description = "A client's id, a group's prefix or a node's id.")
  private String id = "";

  @Option(
      names = "--all",
      description =
          "Take ID as a prefix, such as shop/, and free all its room: remove its expectations, jobs,"
              + " mutes and sign-ins, and forget its services. Needs the admin right.")
  private boolean isAll;

  @Override
  public Integer call() throws IOException {
    if (isAll) {
      JsonFields freed = api.call("DELETE", "/v1/admin/prefixes/" + NodeApi.encoded(id));
      output.print(
          freed,
          terminal ->
              "forgot all of %s (expectations, jobs, mutes and sign-ins: %s); its services are LEFT until their next heartbeat\n"
                  .formatted(Terminal.escape(id), freed.text("removed")));
      return Main.OK;
    }
    JsonFields answer = api.call("DELETE", ExpectCommand.PATH + "/" + NodeApi.encoded(id));
    String name = Terminal.escape(id);
    if (answer.is("gone")) {
      output.print(
          answer,
          terminal -> "node " + name + " is forgotten, and no longer counts for the majority\n");
      return Main.OK;
    }
    if (!answer.is("removed") && !answer.is("retired") && !answer.is("alerted")) {
      throw new IOException(
          "nothing to forget: "
              + name
              + " is not expected, a job, DEAD or a lost node; see 'phial expect' and 'phial alerts'");
    }
    output.print(
        answer,
        terminal ->
            (answer.is("removed") ? name + " is no longer expected\n" : "")
                + (answer.is("retired") ? name + " is forgotten and now LEFT\n" : "")
                + (answer.is("alerted") ? "no alert waits for " + name + " to come back\n" : ""));
    return Main.OK;
  }
}
