import { h } from "./dom.js";
import { authorName, count, incidentLength, moment, plainReason, span, withQuery } from "./format.js";
import { button, card, empty, intro, searchBox, subjectLink, verdict, warning } from "./widgets.js";

const ROWS = 50;
/** The API lists only the longest gaps. */
const GAPS_MAX = 100;
/** Gaps that are closer together are one, and one that ends this close to the present goes on. */
const GAP_PAUSE_MS = 2000;
const KINDS = ["alert", "notice"];
const ENDINGS = {
  LEFT: "It shut down gracefully without recovering.",
  MINIMUM_MET: "The minimum was met again, while some members still failed.",
  LEFT_TO_MINIMUM: "It did not come back, and only the minimum of its group counts.",
  MACHINE_REMOVED: "Its machine was removed.",
  NODE_LOST: "The node stopped answering.",
  FORGOTTEN: "It did not recover, but is no longer expected.",
  GIVEN_UP: "It did not come back in 7 days.",
};

/** The alerts of a period, each from its beginning to its end. */
export class Incidents {
  title = "Incidents";
  #rows = history.state?.rows ?? ROWS;

  constructor(page, { search = "" }) {
    this.page = page;
    this.search = search;
  }

  render() {
    const onSearch = (search) => {
      this.search = search;
      this.page.setQuery({ search });
    };
    const onMore = () => {
      this.#rows += ROWS;
      this.page.remember({ rows: this.#rows });
      this.page.redraw();
    };
    return [
      intro(
        "Incidents",
        "Each alert, from the failure to the recovery, and each time that Phial was down. ",
        h("a.inline", { href: "#/timeline" }, "The timeline"),
        " has every single verdict.",
      ),
      h(
        "div.toolbar",
        searchBox("search", "Search ids and reasons", this.search, onSearch),
        this.page.past.choice(),
      ),
      incidentsCard(this.page, { rows: this.#rows, search: this.search, onMore }),
    ];
  }
}

/** Lists the incidents of the chosen period. `of` is { subject } or { prefix }, or empty for all. */
export function incidentsCard({ past, connection, rights }, { of = {}, rows, search = "", action, onMore }) {
  const covers = ({ subject }) =>
    of.subject ? subject === of.subject : subject.startsWith(of.prefix ?? "");
  const open = connection.summary.alerts.filter(covers);
  // The receivers hear of a new alert within a minute, so the list looks more often meanwhile.
  const { at } = connection.summary;
  const tick = open.some(({ openedAt }) => at - openedAt < 60_000) ? Math.floor(at / 5000) : 0;
  const version = tick + open.map(({ episode, mutedBy }) => episode + mutedBy).join();
  const name = `incidents ${JSON.stringify(of)}`;
  const { value, error } = past.ask(name, () => load(past, of, open), version);
  if (!value) return card({ title: "Incidents" }, empty(error ?? "Reading the history…"));
  const all = join(value.entries, open, value.downtimes)
    .filter(({ until }) => !until || until >= past.from)
    .filter(({ kind, subject, reason, latest = "" }) =>
      `${subject} ${reason} ${latest}`.toLowerCase().includes(search.toLowerCase()) ||
      // A grouped alert names only a few of its clients.
      (kind === "MANY" && subject && search.startsWith(subject)),
    );
  const isWhole = !value.isCut && !value.partial && value.keptSince <= past.from;
  const some = `${isWhole ? "" : "At least "}${count(all.length, "incident")}`;
  const none = isWhole ? "No incident" : "No incident found";
  const isAllReadable = rights.mayReadAll || rights.mayRead(of.subject ?? of.prefix ?? "");
  // A notice is about the alert's subject, and is newer than the alert.
  const whyNoNotice = ({ subject, since }) => {
    if (!rights.mayRead(subject)) return "You lack the right to see who was told";
    const isRead = !value.partial && since >= Math.max(value.keptSince, value.readSince);
    return isRead ? "No receiver was told" : "Who was told is not in this part of the history";
  };
  return card(
    {
      title: `${all.length ? some : none} in the last ${past.period.label}`,
      about: isAllReadable
        ? (of.subject || of.prefix) && "Without the alerts about a wider group that it belongs to."
        : "Of those that you may read. Closed alerts about Phial itself, or about many tenants, are not among them.",
      action,
    },
    warning(error && `This list may be out of date: ${error}`),
    warning(value.partial && "This node may lack some of the history."),
    warning(value.isCut && "There were more. Choose a shorter period, or open a client or group."),
    warning(value.areGapsCut && "Phial may have been down more often. Choose a shorter period."),
    warning(value.keptSince > past.from && `The history begins at ${moment(value.keptSince)}.`),
    all.length > 0 &&
      h(
        "ul.alerts",
        all.slice(0, rows).map((one) => row(one, connection.summary.at, whyNoNotice(one))),
      ),
    all.length > rows &&
      (onMore ? button("Show more", true, onMore) : h("p.footnote", `The newest ${rows} are shown.`)),
  );
}

/** What has begun before the period has its reason and its notices there. */
async function load(past, of, open) {
  const { from } = past;
  const within = await past.history({ ...of, kind: KINDS, from });
  const begin = Math.min(from, ...[...within.entries, ...open].map(({ since }) => since ?? from));
  let { isCut } = within;
  if (begin < from && !isCut) {
    const before = await past.history({ ...of, kind: KINDS, from: begin - 60_000, to: from }, 2);
    within.entries.push(...before.entries);
    isCut = before.isCut;
  }
  const readSince = isCut ? (within.entries.at(-1)?.at ?? Infinity) : 0;
  return { ...within, readSince, ...(of.subject || of.prefix ? {} : await downtimes(past, from)) };
}

/**
 * The times from the stop of the last node until monitoring resumed, except for the one before
 * Phial's first start. A node that starts is blind for a while.
 */
async function downtimes(past, from) {
  // Every subject has the same gaps, and one without verdicts costs the node the least.
  const { gaps, to: now } = await past.connection.get(withQuery("/v1/availability", { subject: "_", from }));
  const before = await past.history({ kind: "phial", to: from, limit: 1 }, 1);
  const stretches = [];
  for (const { cause, from: since, to: until } of gaps.filter(({ cause }) => cause === "DOWN" || cause === "BLIND")) {
    if (!(since - stretches.at(-1)?.until < GAP_PAUSE_MS)) stretches.push({ since, stoppedMs: 0 });
    stretches.at(-1).until = until;
    if (cause === "DOWN") stretches.at(-1).stoppedMs += until - since;
  }
  const all = stretches
    .filter(({ since, until, stoppedMs }) => stoppedMs > 0 && until - since >= 1000 && (since > from || before.entries.length > 0))
    .map(({ since, until, stoppedMs }) => {
      const isOpen = now - until < GAP_PAUSE_MS;
      const blindMs = until - since - stoppedMs;
      const reason =
        blindMs < 1000
          ? "no node was running, so nothing was monitored"
          : `no node was running for ${span(stoppedMs)}, and for ${span(blindMs)} more Phial could not yet tell whether its clients were alive`;
      const end = isOpen ? { isOpen } : { until };
      return { episode: `down@${since}`, kind: "DOWN", subject: "Phial", since, ...end, reason, told: {}, muted: {} };
    });
  return { downtimes: all, isChanging: all.some(({ isOpen }) => isOpen), areGapsCut: gaps.length >= GAPS_MAX };
}

/** Makes one incident of each alert's entries, which come newest first. */
export function join(entries, open, downtimes = []) {
  const byEpisode = new Map();
  const incident = ({ episode, subject }) => {
    if (!byEpisode.has(episode)) byEpisode.set(episode, { episode, subject, told: {}, muted: {} });
    return byEpisode.get(episode);
  };
  const update = (one, { since, reason, downMs, outages, unknownMs }, rest) =>
    Object.assign(one, { since, reason: one.reason ?? reason, latest: reason, downMs, outages, unknownMs }, rest);
  for (const entry of entries.filter(({ episode }) => episode).toReversed()) {
    const { state, at, since, reason, alertKind: kind } = entry;
    const one = incident(entry);
    if (state === "told") one.told[entry.receiver] ??= at;
    else if (state === "muted") one.muted[authorName(entry.author ?? "")] = reason;
    else if (state === "open") Object.assign(one, { kind, since: one.since ?? since, reason });
    else update(one, entry, { kind, until: at, ending: entry.ending });
  }
  for (const alert of open) {
    const { kind, recoveredAt: until, mutedBy } = alert;
    const one = incident(alert);
    update(one, alert, { kind, until, isOpen: !until });
    if (mutedBy) one.muted[authorName(mutedBy)] ??= "";
  }
  return [...byEpisode.values(), ...downtimes]
    .filter(({ since }) => since)
    .sort((a, b) => Boolean(b.isOpen) - Boolean(a.isOpen) || b.since - a.since);
}

/** Two reasons that differ only in their figures of time say the same. */
const gist = (reason) =>
  plainReason(reason)
    .replace(/^still failing: /, "")
    .replace(/\b(\d[\d.]*(ms|[smhd]))+\b/g, "");

function row(one, now, whyNoNotice) {
  const { episode, kind, subject, since, until, isOpen, ending, reason, latest, told, muted } = one;
  let state = verdict("UNKNOWN", "End unknown");
  if (isOpen) state = kind === "CERTIFICATE" ? verdict("SUSPECT", "Warning") : verdict("DEAD", "Open");
  else if (until) state = ENDINGS[ending] ? verdict("LEFT", "Closed") : verdict("ALIVE", "Resolved");
  const when = until
    ? `${moment(since)} to ${moment(until)}, for ${incidentLength(until - since, one)}`
    : `since ${moment(since)}${isOpen ? `, for ${incidentLength(now - since, one)}` : ""}`;
  const receivers = Object.entries(told).map(([name, at]) => `${name} at ${moment(at)}`);
  const mutes = Object.entries(muted).map(([name, why]) => (why ? `${name} (${why})` : name));
  return h(
    "li",
    { key: episode, "data-incident": subject },
    h("p", state, subjectLink(kind, subject), h("span", when)),
    h("div.reason", plainReason(reason), ENDINGS[ending] && `. ${ENDINGS[ending]}`),
    latest && !gist(reason).startsWith(gist(latest)) && h("div.reason", `Later: ${plainReason(latest)}`),
    h(
      "p.notes.muted",
      kind !== "DOWN" && h("span", receivers.length ? `Told ${receivers.join(", ")}` : whyNoNotice),
      mutes.length > 0 && h("b.reason", `Muted by ${mutes.join(", ")}`),
    ),
  );
}
