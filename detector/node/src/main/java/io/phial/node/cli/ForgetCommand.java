package io.phial.node.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Removes an expectation and retires a job or a DEAD service. */
@Command(
    name = "forget",
    description =
        "Stop expecting a client or a group, and retire a job or a DEAD service with its alert.")
final class ForgetCommand extends QueryCommand {

  @Parameters(paramLabel = "ID", description = "A client's id or a group's prefix.")
  private String id = "";

  @Override
  public Integer call() throws IOException {
    Fields answer = api.call("DELETE", ExpectCommand.PATH + "/" + ApiOptions.encoded(id));
    String name = Terminal.escape(id);
    if (!answer.is("removed") && !answer.is("retired") && !answer.is("alerted")) {
      throw new IOException(
          "nothing to forget: "
              + name
              + " is not expected, a job or DEAD; see 'phial expect' and 'phial alerts'");
    }
    output.print(
        answer,
        terminal ->
            (answer.is("removed") ? name + " is no longer expected\n" : "")
                + (answer.is("retired") ? name + " is retired and now LEFT\n" : "")
                + (answer.is("alerted") ? "no alert waits for " + name + " to come back\n" : ""));
    return Main.OK;
  }
}
