import { AlertCard } from "./alerts.js";
import { Poller } from "./api.js";
import { ClientList } from "./clients.js";
import { RATE_HISTORY_MS } from "./connection.js";
import { h } from "./dom.js";
import { number, percent } from "./format.js";
import { clientTotal, findingsOf, headlineOf } from "./health.js";
import { incidentsCard } from "./incidents.js";
import {
  card,
  empty,
  eventList,
  firstClientHelp,
  intro,
  isReadingEvents,
  nodeLink,
  table,
  verdict,
} from "./widgets.js";

const SLOTS = 4096;
const EVENTS_SHOWN = 8;
const INCIDENTS_SHOWN = 5;
/** With more clients, a list by name says nothing, and each refresh would scan them all. */
const LISTED_MAX = 25;
const NEEDS_READ_ALL = "needs the right to read all clients";
const MEANINGS = {
  ALIVE: "clients sending heartbeats on time",
  SUSPECT: "late or disconnected",
  DEAD: "crashed or long silent",
};

export class Overview {
  title = "Overview";
  #events = [];

  constructor(page) {
    this.page = page;
    this.connection = page.connection;
    this.clients = new ClientList(page, {}, LISTED_MAX);
    this.poller = new Poller((signal) => (this.#isListed() ? this.clients.load(signal) : Promise.resolve()));
    this.alerts = new AlertCard(page);
  }

  #isListed() {
    const total = clientTotal(this.connection.summary);
    return total > 0 && total <= LISTED_MAX;
  }

  render() {
    const { summary, log, rates, state } = this.connection;
    const headline =
      state === "live"
        ? headlineOf(summary)
        : { verdict: "UNKNOWN", text: "The present state is unknown." };
    const [worst] = state === "live" ? findingsOf(summary) : [];
    const isHeld = isReadingEvents();
    if (!isHeld) this.#events = log.events.slice(-EVENTS_SHOWN).reverse();
    const title = `Newest verdicts${isHeld ? " (held while you read)" : ""}`;
    return [
      intro(
        verdict(headline.verdict, headline.text),
        "Phial watches your services, devices and jobs, and tells you which have stopped.",
      ),
      this.alerts.render(),
      worst && !isAlerted(worst, summary) && findingCard(worst),
      clientTotal(summary) === 0 && !summary.partial && firstClientHelp(this.page),
      incidentsCard(this.page, {
        rows: INCIDENTS_SHOWN,
        action: h("a", { href: "#/incidents" }, "All incidents"),
      }),
      ...(this.#isListed() ? this.clients.render() : [null, null]),
      h(
        "div",
        h(
          "div.tiles",
          Object.keys(MEANINGS).map((name) => countTile(summary, name)),
          summary.mistakes ? rateTile(rates) : withheldRateTile(),
        ),
        otherCounts(summary),
      ),
      nodesCard(summary),
      card(
        { title, action: h("a", { href: "#/timeline" }, "Full timeline") },
        this.#events.length ? eventList(this.#events) : empty("No verdicts yet."),
      ),
    ];
  }
}

const isAlerted = ({ title, detail }, { alerts }) =>
  alerts.some(({ kind, subject, reason }) =>
    kind === "BLIND"
      ? reason.startsWith(detail)
      : kind === "PHIAL" && title.startsWith(`Node ${subject} `),
  );

function findingCard({ title, detail }) {
  const [firstProblem] = detail.split("\n");
  return h("p.card", h("a", { href: "#/nodes" }, h("b", title)), `: ${firstProblem}`);
}

function countTile({ clients }, state) {
  return h(
    "a.card.tile",
    { href: `#/clients?verdict=${state}` },
    verdict(state),
    h("strong", { "data-count": state }, number(clients[state])),
    h("small.muted", MEANINGS[state]),
  );
}

function otherCounts({ clients, partial }) {
  const link = (state, text) =>
    h(
      "a",
      { href: `#/clients?verdict=${state}` },
      h("span", { "data-count": state }, number(clients[state])),
      text,
    );
  return h(
    "p.other-counts",
    link("LEFT", " left"),
    link("UNKNOWN", " unknown, waiting for a heartbeat"),
    partial && verdict("SUSPECT", "The counts may be incomplete"),
  );
}

function rateTile(rates) {
  const [now, rate] = rates.at(-1);
  const spanMs = Math.min(RATE_HISTORY_MS, now - rates[0][0]) || 1;
  const top = Math.max(1, ...rates.map(([, value]) => value));
  const line = rates
    .map(([at, value]) => `${100 - (100 * (now - at)) / spanMs},${19 - (17 * value) / top}`)
    .join(" ");
  return h(
    "div.card.tile",
    h("span", "Heartbeats per second"),
    h("strong", number(rate)),
    h(
      "svg.sparkline",
      { viewBox: "0 0 100 20", preserveAspectRatio: "none", "aria-hidden": true },
      rates.length > 1 && h("path.area", { d: `M${line} V20 H0 Z` }),
      h("path.line", { d: `M${line}` }),
    ),
  );
}

function withheldRateTile() {
  return h(
    "div.card.tile",
    h("span", "Heartbeats per second"),
    h("strong", number(null)),
    h("small.muted", NEEDS_READ_ALL),
  );
}

function nodesCard({ nodes }) {
  const share = ({ slots }) =>
    h(
      "span.share",
      h("progress", { max: SLOTS, value: slots, "aria-hidden": true }),
      percent(slots / SLOTS),
    );
  const rows = nodes.map((node) => ({
    key: node.id,
    "data-node-id": node.id,
    "data-state": node.state,
    cells: [nodeLink(node.id), verdict(node.state), share(node), number(node.clients)],
  }));
  return card(
    {
      title: "Nodes",
      about: "Phial's own servers. They share the clients and take over from each other.",
      action: h("a", { href: "#/nodes" }, "Details"),
    },
    h(
      "div.scrolling",
      table("Nodes", ["Node", "State", "Share of the work", "Clients.number"], rows),
    ),
  );
}
