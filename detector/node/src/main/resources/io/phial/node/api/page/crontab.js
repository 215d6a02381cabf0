// @ts-check

/** A node keeps less of a log. Without this cut, curl would hold all of it in memory. */
const LOG_BYTES_MAX = 4096;
const CURL = "curl -fsS -m 10 --retry 5 -o /dev/null";

/**
 * Returns a POSIX shell line that runs YOUR_COMMAND, reports it, and ends with its exit code.
 *
 * The reports are the last stage of a pipeline, so the job neither waits for them nor sees their
 * variables. The output goes only through pipes: a variable would lose bytes, and a file needs room
 * on a disk. tail prints nothing until the job has ended, so the exit code arrives first.
 *
 * @param {string} pingUrl
 * @param {string} [cron] the schedule, if the line is for a crontab
 */
export function jobLine(pingUrl, cron) {
  const line =
    `{ { ( YOUR_COMMAND ) 2>&1 3>&-; echo $? >&3; } | tail -c ${LOG_BYTES_MAX}; } 3>&1 | ` +
    `{ url='${pingUrl.replaceAll("'", "%27")}'; run=$$-$(date | tr -dc 0-9); ` +
    `${CURL} -d '' "$url/start?rid=$run"; read -r code; ` +
    `${CURL} --data-binary @- "$url/$code?rid=$run"; exit "$code"; }`;
  // In a crontab, a bare % ends the command; see crontab(5).
  return cron ? `${cron} ${line.replaceAll("%", "\\%")}` : line;
}
