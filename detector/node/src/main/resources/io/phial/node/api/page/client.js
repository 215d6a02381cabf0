import { AlertCard } from "./alerts.js";
import { Poller } from "./api.js";
import { stateOf } from "./clients.js";
import { element, h } from "./dom.js";
import { ejectionBanner, ejectionsCard } from "./ejections.js";
import { describe, editLink, isOwn } from "./expectation.js";
import { duration, moment, number, percent, phi, plainReason, withQuery } from "./format.js";
import { incidentsCard } from "./incidents.js";
import { availabilityCard } from "./past.js";
import { PhiChart } from "./phi-chart.js";
import { runCards } from "./runs.js";
import {
  card,
  choice,
  empty,
  facts,
  groupLink,
  intro,
  nodeLink,
  notes,
  PHI_EXPLAINED,
  unreadable,
  verdict,
  warning,
} from "./widgets.js";

const SPANS = [
  [60_000, "1m"],
  [300_000, "5m"],
];

const FORMER_EXPLAINED =
  "Only the history still knows this client, so lists and counts leave it out. It is listed again if it returns.";

/** One client: its state, its past, and then how Phial judges it. */
export class ClientDetail {
  poller = new Poller((signal) => this.#load(signal));
  /** The extension may fill this element. */
  slot = element(h("div.slot"));
  #chart = new PhiChart();
  #spanMs = innerWidth < 600 ? 60_000 : 300_000;
  #client;
  #trace;
  #error;

  constructor(page, id) {
    this.page = page;
    this.id = this.title = id;
    this.alerts = new AlertCard(page, id);
  }

  close() {
    this.#chart.close();
  }

  async #load(signal) {
    if (!this.page.rights.mayRead(this.id)) return;
    const get = (kind) =>
      this.page.connection.get(`/v1/${kind}/${encodeURIComponent(this.id)}`, signal);
    const [client, trace] = await Promise.allSettled([get("clients"), get("traces")]);
    if (signal.aborted) return;
    // A former client has no trace.
    const failure = client.reason ?? (client.value.former ? null : trace.reason);
    this.#error =
      client.reason?.status === 404
        ? "No node lists this client now. It has sent no heartbeat yet, has left, or is no longer in the history."
        : failure && `Cannot update this client: ${failure.message}`;
    this.#client = client.value ?? this.#client;
    this.#trace = trace.value ?? this.#trace;
    this.#draw(this.#spanMs);
  }

  #draw(spanMs) {
    this.#spanMs = spanMs;
    if (this.#trace) this.#chart.show(this.#trace, spanMs);
    this.page.redraw();
  }

  render() {
    const client = this.#client;
    const { page, id } = this;
    if (!page.rights.mayRead(id)) return unreadable(id);
    const expected = page.past.expectation(id);
    const mayForget = expected ? isOwn(page, expected) : isRetirable(client) && page.rights.mayExpect(id);
    const version = `${client?.verdict} ${client?.since}`;
    const group = id.replace(/\/?[^/]*$/, "");
    const head = [
      intro([h("span.id", id), " ", client && stateOf(client)], client && plainReason(client.reason)),
      h(
        "div.toolbar.summary",
        facts({
          Since: client?.since && moment(client.since),
          Expected: expected && describe(expected),
          "Next run": client?.nextRunAt && moment(client.nextRunAt),
          Certificate: expected?.certificateExpiresAt && `valid until ${moment(expected.certificateExpiresAt)}`,
          Group: group && groupLink(group),
        }),
        h("div.toolbar", editLink(page, expected), this.alerts.muteButton(), mayForget && this.alerts.forgetButton(id)),
      ),
      notes(expected ?? {}),
      warning(this.#error),
      client && ejectionBanner(client),
      this.alerts.render(client?.failing && !client.former && !expected),
      ...(client?.kind === "job" ? runCards(page, id, version) : []),
      availabilityCard(page.past, { subject: id }, version),
      incidentsCard(page, { of: { subject: id }, rows: 10 }),
      client?.kind === "service" && ejectionsCard(page.past, client),
    ];
    if (!client) return [...head, this.slot];
    if (client.former) return [...head, h("p.footnote", FORMER_EXPLAINED), historyCard(client)];
    const senders = client.duplicateAddresses?.join(" and ");
    return [
      ...head,
      warning(senders && `Two senders use this id: ${senders}. Give each its own id.`),
      warning(client.partial && "A node that is out of reach may know better."),
      warning(blindText(client)),
      h("h2.section", "How Phial judges it"),
      !isProbed(client) && tiles(client),
      this.#trace && hasChart(client) && this.#chartCard(this.#trace),
      this.slot,
      h(
        "div.columns",
        historyCard(client),
        h("div.stack", intervalCard(client), !isProbed(client) && payloadCard(client)),
      ),
    ];
  }

  #chartCard({ since, graceMs }) {
    const fixed = `A fixed deadline with ${duration(graceMs)} of grace decides, not phi.`;
    return card(
      {
        title: "Suspicion (phi)",
        about: graceMs ? fixed : PHI_EXPLAINED,
        action: choice("Time span", SPANS, this.#spanMs, (spanMs) => this.#draw(spanMs)),
      },
      this.#chart.element,
      h(
        "p.legend",
        h("span.key-phi", "Phi"),
        h("span.key-beat", "Heartbeat"),
        !graceMs && h("span.key-threshold", "Threshold"),
        h("span.key-deadline", "Deadline if no heartbeat comes"),
        `Recorded since ${moment(since)}`,
      ),
    );
  }
}

const cronOf = ({ intervalReason }) => intervalReason?.match(/^(cron |OnCalendar=).*/)?.[0];

const isRetirable = (client) =>
  client?.verdict === "DEAD" ? !client.former : client?.kind === "job" && client.verdict !== "LEFT";

const isProbed = ({ protocol }) => protocol === "probe";

const hasChart = (client) => !cronOf(client) && !isProbed(client) && client.deadlineMs != null;

const blindText = ({ blind }) =>
  blind && `Monitoring gap: DEAD comes ${duration(blind.ms)} later, because ${blind.reason}.`;

function tiles(client) {
  const isJob = client.kind === "job";
  const interval = duration(client.intervalMs);
  const tile = (label, value, note) =>
    h("div.card.tile", h("span", label), h("strong", value), h("small.muted", note));
  const rhythm = cronOf(client) ?? `${isJob ? "runs" : "heartbeats"} every ${interval}`;
  const hasDeadline = client.deadlineMs != null;
  const { deadInMs, blind } = client;
  const unless = blind ? "with the monitoring gap so far" : `if no ${isJob ? "run" : "heartbeat"} comes`;
  return h(
    "div.tiles",
    client.graceMs
      ? tile("Grace", duration(client.graceMs), `how late a ${isJob ? "run" : "heartbeat"} may be`)
      : tile("Phi now", phi(client.phi), "rises with silence"),
    tile("Silent for", duration(client.silenceMs), hasDeadline ? rhythm : "has no schedule"),
    tile("Deadline", duration(client.deadlineMs), hasDeadline ? "of silence" : "none"),
    tile("Dead in", deadInMs < 0 ? "Passed" : duration(deadInMs), deadInMs == null ? "" : unless),
  );
}

function historyCard({ id, kind, history = [] }) {
  const row = ({ at, verdict: state, reason }) =>
    h(
      "li",
      { key: `${at} ${state}` },
      verdict(state),
      h("a.time", { href: withQuery("#/timeline", { at, id }) }, moment(at)),
      h("span.reason", reason),
    );
  return card(
    { title: kind === "job" ? "Last runs and verdicts" : "Last verdicts" },
    history.length ? h("ol.history", history.map(row).reverse()) : empty("No changes recorded."),
  );
}

function intervalCard(client) {
  const cron = cronOf(client);
  const sendsBeats = client.kind !== "job" && !isProbed(client);
  const all = {
    Kind: client.kind,
    Health: client.health.toLowerCase().replaceAll("_", " "),
    Schedule: cron,
    Interval: (hasChart(client) || isProbed(client)) && duration(client.intervalMs),
    "Why this interval": hasChart(client) && client.intervalReason,
    Received: sendsBeats && `${number(client.beats)} on this node`,
    "Heartbeats lost recently": sendsBeats && percent(client.lossRate),
    Protocol: client.protocol ?? (client.beats > 0 && client.transport.toLowerCase()),
    Profile: client.profile,
    Machine: client.machine,
    Address: client.address && `${client.address.includes(":") ? `[${client.address}]` : client.address}:${client.port}`,
    Zone: client.zone,
    "Watched by": nodeLink(client.home),
  };
  return card({ title: isProbed(client) ? "Checks" : "Heartbeats" }, facts(all));
}

function payloadCard({ payload, payloadAgeMs }) {
  const about = payload
    ? `Sent with a heartbeat ${duration(payloadAgeMs)} ago.`
    : "A heartbeat can carry a short status. This client's node has received none.";
  return card({ title: "Payload", about }, payload && h("pre", payload));
}
