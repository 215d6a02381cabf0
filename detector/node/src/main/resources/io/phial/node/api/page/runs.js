// A job's runs: how often it failed, how long each took, and the logs of those that failed.
import { h } from "./dom.js";
import { count, duration, moment, number } from "./format.js";
import { card, empty, verdict, warning } from "./widgets.js";

const PLOTTED = 100;
const ROWS = 10;
const FAILURES_SHOWN = 50;
const MONTH = new Intl.DateTimeFormat("en-GB", { month: "long" });

/** Returns the cards. The version changes with each run. */
export function runCards({ past, connection }, id, version) {
  const now = new Date(connection.summary.at);
  const monthStart = new Date(now.getFullYear(), now.getMonth()).getTime();
  const { value, error } = past.ask(`runs ${id}`, () => load(past, id, monthStart), version);
  if (!value) return [card({ title: "Runs" }, empty(error ?? "Reading the history…"))];
  const { latest, failed, missed, isCut, partial, keptSince } = value;
  const tally = (label, from) => {
    const [failures, misses] = [failed, missed].map((all) => all.filter(({ at }) => at >= from));
    const mayLackSome = isCut || keptSince > from;
    return h(
      "p.figure",
      h("strong", mayLackSome ? "≥ " : "", number(failures.length)),
      ` failed ${failures.length === 1 ? "run" : "runs"} ${label}.`,
      misses.length > 0 && ` It was also overdue ${mayLackSome ? "at least " : ""}${count(misses.length, "time")}.`,
    );
  };
  const shown = failed.filter(({ at }) => at >= Math.min(monthStart, past.from));
  return [
    card(
      { title: "Runs" },
      warning(error && `This may be out of date: ${error}`),
      warning(partial && "This node may lack some of the history."),
      h(
        "div.columns",
        { "data-failures": "" },
        tally(`this month (${MONTH.format(now)})`, monthStart),
        tally(`in the last ${past.period.label}`, past.from),
      ),
      latest.length ? plot(latest.toReversed()) : empty(keptSince ? `No run since ${moment(keptSince)}, where the history begins.` : "It has reported no run yet."),
      h("ol.runs", latest.slice(0, ROWS).map(row)),
    ),
    shown.length > 0 &&
      card(
        {
          title: "Logs of failed runs",
          about: shown.length > FAILURES_SHOWN && `The last ${FAILURES_SHOWN}. "phial history --logs" has all.`,
        },
        shown.slice(0, FAILURES_SHOWN).map(failure),
      ),
  ];
}

async function load(past, subject, monthStart) {
  const from = Math.min(monthStart, past.from);
  const latest = await past.history({ subject, kind: "run", limit: PLOTTED }, 1);
  const failed = await past.history({ subject, kind: "run", state: "failed", from });
  const deaths = await past.history({ subject, kind: "client", state: "DEAD", from });
  return {
    latest: latest.entries,
    failed: failed.entries,
    missed: deaths.entries.filter(({ evidence }) => evidence === "SILENCE"),
    isCut: failed.isCut || deaths.isCut,
    partial: latest.partial,
    keptSince: latest.keptSince,
  };
}

const stateOf = ({ state }) => (state === "failed" ? "DEAD" : "ALIVE");
const took = ({ durationMs }) => (durationMs == null ? "" : `took ${duration(durationMs)}`);

/** One column for each run. A run that did not report its start has no duration, and is a stub. */
function plot(runs) {
  const longestMs = Math.max(0, ...runs.map(({ durationMs }) => durationMs ?? 0));
  const column = (run, i) => {
    const height = Math.max(3, (100 * (run.durationMs ?? 0)) / (longestMs || 1));
    return h(
      "path",
      { d: `M${i + 0.1},100 v${-height} h0.8 v${height} Z`, "data-verdict": stateOf(run) },
      h("title", `${moment(run.at)}: ${run.state} ${took(run)}`),
    );
  };
  const label = longestMs
    ? `Durations of the last ${count(runs.length, "run")}, oldest first. The longest took ${duration(longestMs)}.`
    : "These runs did not report their start, so their durations are unknown.";
  const frame = { viewBox: `0 0 ${Math.max(20, runs.length)} 100`, preserveAspectRatio: "none" };
  return h(
    "div",
    h("p.footnote", label),
    h(longestMs ? "svg.durations" : "svg.durations.flat", { ...frame, role: "img", "aria-label": label }, runs.map(column)),
  );
}

const row = (run) =>
  h(
    "li",
    verdict(stateOf(run), run.state === "failed" ? "Failed" : "Succeeded"),
    h("span.time", moment(run.at)),
    h("span.reason", [took(run), run.reason].filter(Boolean).join(", ")),
  );

const failure = ({ at, reason, log }, i) =>
  h(
    "details",
    { key: at, open: i === 0 || null },
    h("summary.reason", `${moment(at)}: ${reason ?? "failed"}`),
    h("pre", log ?? "This run sent no log."),
  );
