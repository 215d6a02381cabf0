package io.phial.node.importer;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A job's line in a crontab; see crontab(5). Its head, command and input together are the line.
 *
 * @param head all that stands before the command
 * @param times five fields with single spaces between them, or a nickname
 * @param user empty in a user's crontab
 * @param command for the shell, with cron's escapes
 * @param input the first unescaped percent sign and what follows; may be empty
 */
record CrontabLine(String head, String times, String user, String command, String input) {
  /** With cronie, a leading minus turns off the log, and {@code -n} mails only failures. */
  private static final String TIMES = "[ \\t]*+-?(@\\w++|[\\d*~]\\S*+(?:[ \\t]++\\S++){4})[ \\t]++";

  private static final String OPTION = "(?:-n[ \\t]++)?+(?=\\S)";
  private static final Pattern OF_USER = Pattern.compile(TIMES + "()" + OPTION);
  private static final Pattern OF_SYSTEM =
      Pattern.compile(TIMES + "(\\w[\\w.@$-]*+)[ \\t]++" + OPTION);

  static @Nullable CrontabLine parse(String line, boolean isSystem) {
    Matcher head = (isSystem ? OF_SYSTEM : OF_USER).matcher(line);
    if (!head.lookingAt()) {
      return null;
    }
    int end = head.end();
    while (end < line.length() && line.charAt(end) != '%') {
      end += line.charAt(end) == '\\' ? 2 : 1;
    }
    end = Math.min(end, line.length());
    return new CrontabLine(
        head.group(),
        head.group(1).replaceAll("[ \\t]+", " "),
        head.group(2),
        line.substring(head.end(), end),
        line.substring(end));
  }
}
