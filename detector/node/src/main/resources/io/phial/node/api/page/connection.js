import { getJson, mayMoveTo, Poller, readEvents, sleep } from "./api.js";
import { EventLog } from "./event-log.js";
import { withQuery } from "./format.js";

/** A node that takes longer may be frozen, so others are asked too. The first answer wins. */
const PATIENCE_MS = 1800;
const SUMMARY_MS_MAX = 5000;
const STALE_MS = 3000;
const STEADY_STREAM_MS = 10_000;
const OTHERS_ASKED_MAX = 3;
const EVENTS_AT_START = 500;
const EVENTS_AT_RESUME = 4000;
export const RATE_HISTORY_MS = 120_000;

/** Follows the cluster through one node, and moves to another when that node stops answering. */
export class Connection {
  /** "connecting", "live" or "stale". */
  state = "connecting";
  /** The answer of /v1/summary, with `alerts`, `areAlertsPartial` and `mutes`. */
  summary = null;
  /** When the last summary arrived, by the browser's clock. */
  answeredAt = 0;
  /** The last move to another node, as { from, to, at }. */
  move = null;
  /** Why no events arrive, or null. */
  streamProblem = null;
  log = new EventLog();
  /** Pairs of time and beats per second. */
  rates = [];

  #onChange;
  #onRefused;
  #turn = 0;
  #homeUrl;
  #lastEventId;
  /** When the first stream began, by its node's clock. */
  #beganAt;
  #wasHidden = false;
  #streams = 0;
  #retryMs = 1000;
  #nodeEvents = new Map();
  #summaries = new Poller(
    (signal) => this.#poll(signal),
    () => (this.summary ? 1000 : 400),
  );
  #events = new Poller(
    (signal) => this.#follow(signal),
    () => this.#retryMs,
  );

  /**
   * The first of the urls is tried in every round. `onChange` gets true after a move. `onRefused`
   * is called when the current node asks for a new sign-in.
   */
  constructor(urls, onChange, onRefused) {
    this.urls = urls;
    this.url = urls[0];
    this.#onChange = onChange;
    this.#onRefused = onRefused;
  }

  /** Starts reading, or stops if the tab is hidden. */
  restart() {
    this.#wasHidden ||= document.hidden;
    this.#summaries.restart();
    if (this.summary) this.#events.restart();
  }

  /** Reads the summary again soon. */
  hurry() {
    this.#summaries.hurry();
  }

  get(path, signal) {
    return getJson(this.url + path, signal);
  }

  /**
   * Whether the page must load again, from the current node, to outlive that node. Its content
   * security policy names only the members at load time, and they accept only origins they know.
   */
  async needsReload(signal) {
    if (this.state !== "live") return false;
    const { url } = this;
    const peers = this.#livePeerUrls().filter(mayMoveTo);
    const hasSpare = peers.some((peer) => this.urls.includes(peer));
    if (!peers.length || (hasSpare && url === this.urls[0])) return false;
    const { nodes } = await this.get("/page/config.json", signal);
    const wouldHaveSpare = url === this.url && peers.some((peer) => nodes.includes(peer));
    return wouldHaveSpare && !(hasSpare && nodes.includes(this.#homeUrl));
  }

  /** Loads the page again from the current node. */
  reloadPage() {
    if (this.url === this.urls[0]) location.reload();
    else location.replace(`${this.url}/${location.hash}`);
  }

  #livePeerUrls() {
    return (this.summary?.nodes ?? [])
      .filter(({ id, state }) => state === "ALIVE" && id !== this.summary.self)
      .map(({ url }) => url);
  }

  async #poll(signal) {
    const markStale = () => {
      if (signal.aborted || !this.summary) return;
      this.state = "stale";
      this.#onChange();
    };
    const timer = setTimeout(markStale, STALE_MS);
    const own = this.#ask(this.url, signal);
    own.catch((error) => {
      if (error.status !== 401) return;
      this.#summaries.stop();
      this.#onRefused(error);
    });
    const others = Promise.race([own, sleep(PATIENCE_MS)])
      .catch(() => null)
      .then((answer) => answer ?? Promise.any(this.#others().map((url) => this.#ask(url, signal))));
    await Promise.any([own, others]).then((answer) => this.#accept(answer), markStale);
    clearTimeout(timer);
  }

  async #ask(url, signal) {
    const get = (name) => getJson(`${url}/v1/${name}`, signal, SUMMARY_MS_MAX);
    const list = (name) => get(name).catch(() => ({ partial: true, [name]: [] }));
    const answers = await Promise.all([get("summary"), list("alerts"), list("mutes")]);
    const [summary, { alerts, partial }, { mutes, partial: areMutesPartial }] = answers;
    Object.assign(summary, { alerts, mutes, areAlertsPartial: partial || areMutesPartial });
    // Seen through a tunnel, a peer's address may belong to something else.
    if (url !== this.urls[0] && this.summary && summary.cluster !== this.summary.cluster) {
      throw new Error(`${url} belongs to another cluster`);
    }
    return { url, summary };
  }

  /** Takes turns among the other nodes. Nodes that are down count once the page is stale. */
  #others() {
    const up = this.#livePeerUrls();
    const peers = this.urls.filter((url) => this.state !== "live" || up.includes(url));
    const chosen = peers.slice(0, OTHERS_ASKED_MAX).map(() => peers[this.#turn++ % peers.length]);
    return [...new Set([this.urls[0], ...chosen])].filter((url) => url !== this.url);
  }

  #accept({ url, summary }) {
    const isNew = url !== this.url || this.state !== "live";
    if (url !== this.url && this.summary && summary.self !== this.summary.self) {
      this.move = { from: this.summary.self, to: summary.self, at: Date.now() };
    }
    Object.assign(this, { url, summary, state: "live", answeredAt: Date.now() });
    this.#homeUrl ??= summary.nodes.find(({ id }) => id === summary.self)?.url;
    this.rates = this.rates.filter(([at]) => at > this.answeredAt - RATE_HISTORY_MS);
    this.rates.push([this.answeredAt, summary.beatsPerSecond ?? 0]);
    for (const [id, { at }] of this.#nodeEvents) {
      if (isNew || at < summary.at) this.#nodeEvents.delete(id);
    }
    this.#applyNodeEvents();
    if (isNew) this.#events.restart();
    this.#onChange(isNew);
  }

  /** A summary is slowest just when a node fails, so events that overtake it take precedence. */
  #applyNodeEvents() {
    for (const node of this.summary.nodes) {
      const event = this.#nodeEvents.get(node.id);
      if (event) Object.assign(node, { state: event.to, reason: event.reason });
    }
  }

  async #follow(signal) {
    const after = this.#lastEventId;
    const resume = this.#wasHidden ? { tail: EVENTS_AT_RESUME } : { since: this.#beganAt };
    const query = after ? { after, ...resume } : { tail: EVENTS_AT_START };
    const stream = ++this.#streams;
    const openedAt = Date.now();
    try {
      const url = withQuery(`${this.url}/v1/events`, query);
      await readEvents(url, signal, (message) => this.#receive(message, stream));
    } catch (error) {
      if (signal.aborted) return;
      if (error.status) this.streamProblem = error.message;
    }
    // A stream also ends whenever the provider renews a sign-in. The next one resumes it.
    if (Date.now() - openedAt < STEADY_STREAM_MS) this.streamProblem ??= "the event stream broke";
    this.#summaries.hurry();
  }

  #receive({ event, id, data, retry, comment }, stream) {
    if (id) {
      this.#lastEventId = id;
      this.#wasHidden = false;
    }
    if (retry) {
      this.#beganAt ??= comment?.match(/^now (\d+)$/)?.[1];
      this.#retryMs = Number(retry);
      this.streamProblem = comment?.startsWith("refused") ? comment : null;
    } else if (event === "missed") {
      this.log.addGap(JSON.parse(data).missed);
    } else if (event === "verdict") {
      const verdict = JSON.parse(data);
      if (
        this.log.add(verdict, stream) &&
        verdict.kind === "node" &&
        verdict.at >= this.summary.at
      ) {
        this.#nodeEvents.set(verdict.id, verdict);
        this.#applyNodeEvents();
        this.#summaries.hurry();
      }
    }
    this.#onChange();
  }
}
