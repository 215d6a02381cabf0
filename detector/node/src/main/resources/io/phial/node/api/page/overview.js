import { AlertCard } from "./alerts.js";
import { RATE_HISTORY_MS } from "./connection.js";
import { h } from "./dom.js";
import { count, number, percent } from "./format.js";
import { clientTotal, findingsOf, headlineOf } from "./health.js";
import {
  card,
  empty,
  eventList,
  firstClientHelp,
  intro,
  isReadingEvents,
  nodeLink,
  PHI_EXPLAINED,
  table,
  verdict,
} from "./widgets.js";

const SLOTS = 4096;
const EVENTS_SHOWN = 8;
const NEEDS_READ_ALL = "needs the right to read all clients";
const MEANINGS = {
  ALIVE: "clients beating on time",
  SUSPECT: "late or disconnected",
  DEAD: "crashed or long silent",
};

export class Overview {
  title = "Overview";
  #events = [];

  constructor(page) {
    this.connection = page.connection;
    this.alerts = new AlertCard(page);
  }

  render() {
    const { summary, log, rates, url, state } = this.connection;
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
        "Phial listens to the heartbeats of your services, devices and jobs (its clients) ",
        "and tells you which have stopped.",
      ),
      this.alerts.render(),
      worst && !isAlerted(worst, summary) && findingCard(worst),
      clientTotal(summary) === 0 && !summary.partial && firstClientHelp(url),
      h(
        "div",
        h(
          "div.tiles",
          Object.keys(MEANINGS).map((name) => countTile(summary, name)),
          summary.mistakes ? rateTile(rates) : withheldRateTile(),
        ),
        otherCounts(summary),
      ),
      h("div.columns", nodesCard(summary), mistakesCard(summary.mistakes)),
      card(
        { title, action: h("a", { href: "#/timeline" }, "Full timeline") },
        this.#events.length ? eventList(this.#events) : empty("No verdicts yet."),
        h("p.footnote", PHI_EXPLAINED),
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
    link("UNKNOWN", " unknown, waiting for a beat"),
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
    h("span", "Beats per second"),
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
    h("span", "Beats per second"),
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

function mistakesCard(mistakes) {
  if (!mistakes) return card({ title: "False alarms" }, empty(`This ${NEEDS_READ_ALL}.`));
  const { beats, suspect, dead, ceiling } = mistakes;
  const { promised, observed } = suspect;
  // Chance alone rarely puts a count three standard deviations above its mean.
  const conclusion =
    observed > promised + 3 * Math.sqrt(promised)
      ? "More than promised."
      : observed > promised
        ? "Above the average, but chance can explain that much."
        : "No more than promised.";
  const row = (state, promise, count) => ({ cells: [verdict(state), promise, h("b", number(count))] });
  return card(
    {
      title: "False alarms",
      about: "How often a client that Phial called suspect or dead was still running, even if frozen or cut off.",
    },
    table(
      "False alarms",
      ["Verdict", "Promised on average.number", "Observed.number"],
      [
        row("SUSPECT", promised > 0 && promised < 0.01 ? "< 0.01" : number(promised), observed),
        // Outages decide how often a live client reaches the threshold of DEAD.
        row("DEAD", "No promise", dead.observed),
      ],
    ),
    h("p.footnote", `${count(beats, "beat")} judged. ${conclusion}`),
    ceiling > 0 && h("p.footnote", `The ceiling on silence caused ${count(ceiling, "false alarm")}, counted apart.`),
  );
}
