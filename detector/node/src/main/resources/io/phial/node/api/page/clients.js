import { Poller } from "./api.js";
import { h } from "./dom.js";
import { ejectionNote } from "./ejections.js";
import { count, duration, moment, plainReason, withQuery, word } from "./format.js";
import { clientTotal } from "./health.js";
import { smallBar } from "./past.js";
import {
  button,
  choice,
  clientLink,
  empty,
  firstClientHelp,
  intro,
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
const ONLY_LISTED = "A client that died a while ago and has no open alert is not listed here. Search for its id.";

/** One page of the clients that match a query of /v1/clients. */
export class ClientList {
  poller = new Poller(
    (signal) => this.load(signal),
    () => this.#pauseMs(),
  );
  answer;
  /** The last id of each earlier page. */
  #cursors = history.state?.cursors ?? [];
  #isLoading = true;
  #error;

  constructor(page, query, rows = ROWS) {
    Object.assign(this, { page, query, rows });
  }

  #pauseMs() {
    return 1000 + clientTotal(this.page.connection.summary) / CLIENTS_PER_PAUSE_MS;
  }

  async load(signal) {
    const query = { ...this.query, limit: this.rows + 1, after: this.#cursors.at(-1) };
    try {
      this.answer = await this.page.connection.get(withQuery("/v1/clients", query), signal);
      this.#error = null;
    } catch (error) {
      if (signal.aborted) return;
      if (this.#isLoading) this.answer = null;
      this.#error = `Cannot list the clients: ${error.message}`;
    }
    this.#isLoading = false;
    this.page.redraw();
  }

  /** Asks again, for the page after these ids. */
  show(cursors, delayMs = 0) {
    this.#cursors = cursors;
    this.page.remember({ cursors });
    this.#isLoading = true;
    this.poller.restart(delayMs);
    this.page.redraw();
  }

  render() {
    return [
      warning(this.#error),
      this.answer ? this.#results(this.answer) : !this.#error && empty("Searching…"),
    ];
  }

  #results({ clients, total, partial }) {
    const { rows, page } = this;
    const cursors = this.#cursors;
    const hasNext = !this.#isLoading && clients.length > rows;
    const status = this.#isLoading
      ? "Searching…"
      : `${count(total, "client")}${partial ? ", possibly incomplete" : ""}`;
    const headings = ["Client", "State", "Since", "Why", `Last ${page.past.period.label}`];
    const shown = clients.slice(0, rows).map((client) => row(client, page));
    return h(
      "section.card",
      h(
        "div.card-head",
        h("h2", status),
        (total > rows || cursors.length > 0) &&
          h(
            "div.toolbar",
            button("Previous", cursors.length > 0, () => this.show(cursors.slice(0, -1))),
            button("Next", hasNext, () => this.show([...cursors, clients[rows - 1].id])),
          ),
      ),
      shown.length
        ? h("div.client-list.cards", table("Clients", headings, shown))
        : empty(cursors.length ? "No more clients." : "No client matches."),
      this.query.verdict === "DEAD" && !this.query.search && h("p.footnote", ONLY_LISTED),
      this.#pauseMs() > 2000 && h("p.footnote", `This list refreshes every ${duration(this.#pauseMs())}.`),
    );
  }
}

/** The view that searches all clients. */
export class ClientSearch {
  title = "Clients";

  constructor(page, { search = "", verdict = "", prefix = "" }) {
    this.page = page;
    this.list = new ClientList(page, { search, verdict, prefix });
    this.poller = this.list.poller;
  }

  #show(change) {
    this.page.setQuery(Object.assign(this.list.query, change));
    this.list.show([], change.search ? TYPING_MS : 0);
  }

  render() {
    const { page, list } = this;
    const { summary } = page.connection;
    const options = [["", "All"], ...VERDICTS.map((state) => [state, word(state)])];
    const { search, prefix } = list.query;
    const hasNone = clientTotal(summary) === 0 && !summary.partial && !list.answer?.total && !search;
    return [
      intro("Clients", "Your services, devices and jobs. Open one to see its past."),
      h(
        "div.toolbar",
        searchBox("search", "Search any part of an id", list.query.search, (search) =>
          this.#show({ search }),
        ),
        choice("Verdict", options, list.query.verdict, (verdict) => this.#show({ verdict })),
        page.past.choice(),
        prefix && button(`Only ${prefix} ×`, true, () => this.#show({ prefix: "" })),
      ),
      ...(hasNone ? [firstClientHelp(page)] : list.render()),
    ];
  }
}

/** A client's verdict, or what that hides. */
export function stateOf({ verdict: state, health, kind }) {
  if (health === "RESTARTING") return verdict("SUSPECT", "Restarting");
  if (health === "KEEPS_FAILING") return verdict("SUSPECT", "Keeps failing");
  if (health === "UNSTEADY") return verdict("SUSPECT", "Last check failed");
  if (health === "RUN_FAILED") return verdict(state, "Failed");
  if (health === "RUN_MISSED") return verdict(state, "Overdue");
  if (health === "STAYS_AWAY") return verdict("DEAD", "Missing");
  return kind === "job" && state === "UNKNOWN" ? verdict(state, "Waiting") : verdict(state);
}

function why({ kind, verdict: state, health, reason, silenceMs, protocol }) {
  if (state !== "ALIVE" || health !== "WELL") return plainReason(reason);
  const what = kind === "job" ? "last reported" : protocol === "probe" ? "answered" : "last heartbeat";
  return `${what} ${duration(silenceMs)} ago`;
}

function row(client, { past, connection }) {
  const { id, since, nextRunAt } = client;
  const next = nextRunAt < connection.summary.at ? "was due" : "next run";
  return {
    key: id,
    "data-client-id": id,
    cells: [
      clientLink(id),
      h("span", stateOf(client), ejectionNote(client)),
      since && h("span.time.since", moment(since)),
      h("span.reason", why(client), nextRunAt && h("span.next", `${next} ${moment(nextRunAt)}`)),
      smallBar(past.availability({ subject: id }, client.verdict)),
    ],
  };
}
