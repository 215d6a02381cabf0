import { h } from "./dom.js";
import { count, duration, nodeReason, number, phi } from "./format.js";
import { findingsOf, linksOf } from "./health.js";
import { nodeGraph } from "./node-graph.js";
import { card, empty, intro, PHI_EXPLAINED, table, verdict } from "./widgets.js";

const LINK_ROWS_MAX = 100;
const STATUSES = {
  heard: ["ALIVE", "Receiving"],
  "one-way": ["SUSPECT", "One-way"],
  silent: ["DEAD", "Silent"],
};

export class Nodes {
  title = "Nodes";

  constructor(page, { node = "" }) {
    this.page = page;
    this.chosen = node;
  }

  render() {
    const { summary } = this.page.connection;
    const chosen = summary.nodes.some(({ id }) => id === this.chosen) ? this.chosen : "";
    const choose = (node) => {
      this.chosen = document.getElementById("chosen-node").value = node;
      this.page.setQuery({ node });
    };
    const links = linksOf(summary)
      .filter(({ id, observer }) => !chosen || id === chosen || observer === chosen)
      .sort((a, b) => a.heard - b.heard);
    const alive = summary.nodes.filter(({ state }) => state === "ALIVE").length;
    const findings = findingsOf(summary);
    return [
      intro(
        "Nodes",
        `${alive} of ${count(summary.nodes.length, "node")} alive. `,
        "Phial's servers send each other heartbeats and vote before they declare one dead.",
      ),
      findings.length > 0 &&
        card(
          { title: "Needs attention" },
          scrolling("Problems", h("ul.findings", findings.map(finding))),
        ),
      h(
        "div.columns",
        card(
          { title: "Who observes whom", action: nodeChoice(summary.nodes, chosen, choose) },
          nodeGraph(summary.nodes, links, chosen, choose),
          h(
            "p.legend",
            h("span.key-heard", "Heartbeats arrive"),
            h("span.key-silent", "Heartbeats do not arrive"),
          ),
        ),
        linksCard(links),
      ),
      membersCard(summary),
      mistakesCard(summary.mistakes),
    ];
  }
}

const scrolling = (label, content) =>
  h("div.scrolling", { tabindex: 0, role: "group", "aria-label": label }, content);
const finding = ({ verdict: state, title, detail }) =>
  h("li", { key: title }, verdict(state, title), h("p", detail));

function nodeChoice(nodes, chosen, choose) {
  const option = ({ id }) =>
    h("option", { key: id, value: id, selected: id === chosen || null }, id || "All nodes");
  return h(
    "select",
    {
      id: "chosen-node",
      "aria-label": "Show the links of",
      onchange: ({ target }) => choose(target.value),
    },
    [{ id: "" }, ...nodes].map(option),
  );
}

function linksCard(links) {
  const headings = ["Receiver", "Sender", "Link", "Phi.number", "Round trip.number"];
  const rows = links.slice(0, LINK_ROWS_MAX).map((link) => ({
    key: `${link.observer} ${link.id}`,
    "data-link": link.status,
    cells: [
      link.observer,
      link.id,
      verdict(...STATUSES[link.status]),
      phi(link.phi),
      duration(link.heard ? link.roundTripMs : null),
    ],
  }));
  return card(
    { title: "Links", about: PHI_EXPLAINED },
    rows.length
      ? scrolling("Links", table("Links", headings, rows))
      : empty("No links. It takes two running nodes to form one."),
    links.length > rows.length &&
      h(
        "p.footnote",
        `${rows.length} of ${links.length} links, broken ones first. Choose a node for more.`,
      ),
  );
}

function membersCard({ nodes, self }) {
  const hasZones = nodes.some(({ zone }) => zone);
  const headings = [
    "Node",
    "State",
    "Reason.wide",
    "Address.wide",
    ...(hasZones ? ["Zone.wide"] : []),
    "Clients.number",
    "Rate/s.number",
  ];
  const rows = nodes.map((node) => ({
    key: node.id,
    "data-node-id": node.id,
    "data-state": node.state,
    cells: [
      h("span.id", node.id),
      verdict(node.state),
      nodeReason(node.reason),
      node.url.replace(/^https?:\/\//, ""),
      ...(hasZones ? [node.zone || "–"] : []),
      number(node.clients),
      number(node.beatsPerSecond),
    ],
  }));
  return card(
    { title: "Members", about: `As ${self} sees them.` },
    h("div.member-list", table("Members", headings, rows)),
  );
}

function mistakesCard(mistakes) {
  if (!mistakes) return card({ title: "Accuracy of phi" }, empty("This needs the right to read all clients."));
  const { beats, suspect, dead, ceiling } = mistakes;
  const { promised, observed } = suspect;
  // Chance alone rarely puts a count three standard deviations above its mean.
  const conclusion =
    observed > promised + 3 * Math.sqrt(promised)
      ? "More than promised."
      : observed > promised
        ? "Above the average, but chance can explain that much."
        : "No more than promised.";
  const row = (state, promise, seen) => ({ cells: [verdict(state), promise, h("b", number(seen))] });
  return card(
    {
      title: "Accuracy of phi",
      about: "How often a silent client sent a heartbeat again, with no failed check and no sign of a restart. It may have been frozen or cut off.",
    },
    table(
      "Accuracy of phi",
      ["Verdict", "Promised on average.number", "Observed.number"],
      [
        row("SUSPECT", promised > 0 && promised < 0.01 ? "< 0.01" : number(promised), observed),
        // Outages decide how often a live client reaches the threshold of DEAD.
        row("DEAD", "No promise", dead.observed),
      ],
    ),
    h("p.footnote", `${count(beats, "heartbeat")} judged. ${conclusion}`),
    ceiling > 0 && h("p.footnote", `The ceiling on silence caused ${count(ceiling, "such verdict")}, counted apart.`),
  );
}
