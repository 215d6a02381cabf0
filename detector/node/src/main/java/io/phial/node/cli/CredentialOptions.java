package io.phial.node.cli;

import io.phial.client.access.AccessErrorText;
import io.phial.client.access.Credentials;
import io.phial.common.Secret;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The token and CA file of a command. No flag takes the token, because other users see flags. */
final class CredentialOptions {
  private final String token;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "File with the access token (default: PHIAL_TOKEN_FILE, or the token in PHIAL_TOKEN).")
  private String tokenFile;

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description =
          "PEM certificates to trust when calling a node (default: PHIAL_CA_FILE, or Java's own).")
  private String caFile;

  private @Nullable Credentials credentials;

  CredentialOptions(Map<String, String> environment) {
    token = environment.getOrDefault("PHIAL_TOKEN", "");
    tokenFile = environment.getOrDefault("PHIAL_TOKEN_FILE", "");
    caFile = environment.getOrDefault("PHIAL_CA_FILE", "");
  }

  Credentials credentials(CommandLine command) {
    if (credentials == null) {
      try {
        credentials =
            Credentials.warningTo(text ->
                    command
                        .getErr()
                        .println("warning: " + Terminal.escape(AccessErrorText.withAdvice(text))))
                .withSettings(token, tokenFile, caFile);
      } catch (IllegalArgumentException e) {
        String ofToken = tokenFile.isEmpty() ? "PHIAL_TOKEN: " : "--token-file: ";
        String source = Secret.looksLikeKey(caFile) ? "--ca-file: " : ofToken;
        throw new ParameterException(command, source + e.getMessage(), e);
      }
    }
    return credentials;
  }
}
