import { h } from "./dom.js";
import { authorName, count, incidentLength, moment, plainReason, withQuery } from "./format.js";
import { button, card, empty, intro, searchBox, subjectLink, verdict, warning } from "./widgets.js";

const ROWS = 50;
const KINDS = ["alert", "notice"];
const ENDINGS = {
  LEFT: "It said goodbye without recovering.",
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
  #rows = ROWS;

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
export function incidentsCard({ past, connection }, { of = {}, rows, search = "", action, onMore }) {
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
    .filter(({ subject, reason, latest = "" }) =>
      `${subject} ${reason} ${latest}`.toLowerCase().includes(search.toLowerCase()),
    );
  const amount = all.length ? count(all.length, "incident") : "No incident";
  return card(
    { title: `${amount} in the last ${past.period.label}`, action },
    warning(error && `This list may be out of date: ${error}`),
    warning(value.partial && "This node may lack some of the history."),
    warning(value.isCut && "There were more. Choose a shorter period, or open a client or group."),
    warning(value.keptSince > past.from && `The history begins at ${moment(value.keptSince)}.`),
    all.length > 0 &&
      h(
        "ul.alerts",
        all.slice(0, rows).map((one) => row(one, connection.summary.at)),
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
  if (begin < from && !within.isCut) {
    const before = await past.history({ ...of, kind: KINDS, from: begin - 60_000, to: from }, 2);
    within.entries.push(...before.entries);
  }
  return { ...within, downtimes: of.subject || of.prefix ? [] : await downtimes(past, from) };
}

/** The times without a running node, except for the one before Phial's first start. */
async function downtimes(past, from) {
  // Every subject has the same gaps, and one without verdicts costs the node the least.
  const { gaps } = await past.connection.get(withQuery("/v1/availability", { subject: "_", from }));
  const before = await past.history({ kind: "phial", to: from, limit: 1 }, 1);
  return gaps
    .filter(({ cause, from: since, to }) => cause === "DOWN" && to - since >= 1000)
    .filter((gap) => gap.from > from || before.entries.length > 0)
    .map(({ from: since, to: until }) => ({
      episode: `down@${until}`,
      kind: "DOWN",
      subject: "Phial",
      since,
      until,
      reason: "no node was running, so nothing was monitored",
      told: {},
      muted: {},
    }));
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

function row(one, now) {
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
      h("span", receivers.length ? `Told ${receivers.join(", ")}` : "No receiver was told"),
      mutes.length > 0 && h("b.reason", `Muted by ${mutes.join(", ")}`),
    ),
  );
}
