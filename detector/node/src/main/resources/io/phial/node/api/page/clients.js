import { Poller } from "./api.js";
import { h } from "./dom.js";
import { count, duration, phi, withQuery, word } from "./format.js";
import { clientTotal } from "./health.js";
import {
  button,
  choice,
  clientLink,
  empty,
  firstClientHelp,
  intro,
  PHI_EXPLAINED,
  searchBox,
  table,
  verdict,
  warning,
} from "./widgets.js";

const ROWS = 50;
const TYPING_MS = 250;
/** A search scans every client, so a large cluster is asked less often. */
const CLIENTS_PER_PAUSE_MS = 30;
const VERDICTS = ["ALIVE", "SUSPECT", "DEAD", "LEFT", "UNKNOWN"];
const HEADINGS = [
  "Client",
  "Verdict",
  "Phi.number.wide",
  "Silent for.number",
  "Interval.number.wide",
  "Protocol.wide",
  "Node.wide",
];

/** Searches on the nodes and holds one page of the result. */
export class ClientSearch {
  title = "Clients";
  poller = new Poller(
    (signal) => this.#load(signal),
    () => this.#pauseMs(),
  );
  /** The last id of each earlier page. */
  #cursors = [];
  #isLoading = true;
  #answer;
  #error;

  constructor(page, { search = "", verdict = "" }) {
    this.page = page;
    this.query = { search, verdict };
  }

  #pauseMs() {
    return 1000 + clientTotal(this.page.connection.summary) / CLIENTS_PER_PAUSE_MS;
  }

  async #load(signal) {
    const query = { ...this.query, limit: ROWS + 1, after: this.#cursors.at(-1) };
    try {
      this.#answer = await this.page.connection.get(withQuery("/v1/clients", query), signal);
      this.#error = null;
    } catch (error) {
      if (signal.aborted) return;
      if (this.#isLoading) this.#answer = null;
      this.#error = `Cannot list the clients: ${error.message}`;
    }
    this.#isLoading = false;
    this.page.redraw();
  }

  #show(change, cursors = []) {
    this.#cursors = cursors;
    this.#isLoading = true;
    this.page.setQuery(Object.assign(this.query, change));
    this.poller.restart(change.search ? TYPING_MS : 0);
  }

  render() {
    const { summary, url } = this.page.connection;
    const options = [["", "All"], ...VERDICTS.map((state) => [state, word(state)])];
    const hasNone = clientTotal(summary) === 0 && !summary.partial && !this.#answer?.total;
    return [
      intro(
        "Clients",
        "Everything that sends heartbeats. Open a client to see how Phial judges it.",
      ),
      h(
        "div.toolbar",
        searchBox("search", "Search by the start of an id", this.query.search, (search) =>
          this.#show({ search }),
        ),
        choice("Verdict", options, this.query.verdict, (verdict) => this.#show({ verdict })),
      ),
      warning(this.#error),
      hasNone && firstClientHelp(url),
      !hasNone && this.#answer && this.#results(this.#answer),
      !this.#answer && !this.#error && empty("Searching…"),
    ];
  }

  #results({ clients, total, partial }) {
    const cursors = this.#cursors;
    const hasNext = !this.#isLoading && clients.length > ROWS;
    const status = this.#isLoading
      ? "Searching…"
      : `${count(total, "client")}${partial ? ", possibly incomplete" : ""}`;
    return h(
      "section.card",
      h(
        "div.card-head",
        h("h2", status),
        (total > ROWS || cursors.length > 0) &&
          h(
            "div.toolbar",
            button("Previous", cursors.length > 0, () => this.#show({}, cursors.slice(0, -1))),
            button("Next", hasNext, () => this.#show({}, [...cursors, clients[ROWS - 1].id])),
          ),
      ),
      clients.length
        ? h("div.client-list", table("Clients", HEADINGS, clients.slice(0, ROWS).map(row)))
        : empty("No client matches. The search compares the start of the id, and case matters."),
      h("p.footnote", `${PHI_EXPLAINED} This list refreshes every ${duration(this.#pauseMs())}.`),
    );
  }
}

function row(client) {
  return {
    key: client.id,
    "data-client-id": client.id,
    cells: [
      clientLink(client.id),
      verdict(client.verdict),
      phi(client.phi),
      duration(client.silenceMs),
      duration(client.intervalMs),
      client.protocol ?? client.transport.toLowerCase(),
      client.home,
    ],
  };
}
