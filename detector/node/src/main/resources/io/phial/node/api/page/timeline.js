import { Poller, readEvents } from "./api.js";
import { h } from "./dom.js";
import { EventLog, EVENTS_MAX } from "./event-log.js";
import { count, moment, number, withQuery } from "./format.js";
import {
  button,
  empty,
  eventList,
  intro,
  isReadingEvents,
  PHI_EXPLAINED,
  searchBox,
  warning,
} from "./widgets.js";

/** In a flood of events, every redraw replaces all rows. */
const ROWS = 30;
const ROWS_ABOVE_MOMENT = 5;
const EVENTS_BEFORE_MOMENT = 1000;
/** The stream does not mark the end of the past, so a pause this long counts as its end. */
const REPLAY_PAUSE_MS = 500;
const REPLAY_MS_MAX = 3000;
const SAME_MOMENT_MS = 5000;
const STATES = new Set(["alive", "suspect", "dead", "left", "unknown", "unreachable"]);

export class Timeline {
  title = "Timeline";
  /** The events on display, newest first. */
  #events = [];
  #addedWhenShown = 0;
  isPaused = false;
  #offset = 0;
  #marked;
  #note;

  constructor(page, { at, id, filter = "" }) {
    this.page = page;
    this.query = { at: /^\d{1,15}$/.test(at) ? Number(at) : null, id, filter };
    if (!this.query.at) return;
    const { events } = page.connection.log;
    this.isPaused = true;
    if (events.some((event) => event.at === this.query.at && event.id === id)) {
      this.#showMoment(events);
    } else {
      this.#note = "Looking for this moment in the cluster's log…";
      this.poller = new Poller(
        (signal) => this.#loadMoment(signal),
        () => 5000,
      );
    }
  }

  async #loadMoment(signal) {
    const log = new EventLog();
    const done = new AbortController();
    const finishIn = (ms) => setTimeout(() => done.abort(), ms);
    const query = { since: this.query.at, tail: EVENTS_BEFORE_MOMENT };
    const url = withQuery(`${this.page.connection.url}/v1/events`, query);
    let timer;
    const failure = await readEvents(
      url,
      AbortSignal.any([signal, done.signal]),
      ({ event, data, retry }) => {
        if (retry) finishIn(REPLAY_MS_MAX);
        if (event === "missed") log.addGap(JSON.parse(data).missed);
        if (event !== "verdict") return;
        if (log.added < EVENTS_MAX) log.add(JSON.parse(data));
        else done.abort();
        clearTimeout(timer);
        timer = finishIn(REPLAY_PAUSE_MS);
      },
    ).catch((error) => error.message);
    if (signal.aborted) return;
    if (done.signal.aborted) this.#showMoment(log.events);
    else this.#note = `Cannot read the log: ${failure ?? "the node ended the stream"}. Retrying.`;
    this.page.redraw();
  }

  #showMoment(events) {
    const { at, id } = this.query;
    this.#stopLoading();
    this.#events = events.toReversed();
    const matching = this.#matching();
    const distance = (event) => Math.abs(event.at - at);
    const nearest = matching.toSorted((a, b) => distance(a) - distance(b));
    const near = nearest.filter((event) => distance(event) < SAME_MOMENT_MS);
    this.#marked = near.find((event) => event.id === id) ?? nearest[0];
    this.#offset = Math.max(0, matching.indexOf(this.#marked) - ROWS_ABOVE_MOMENT);
    if (!near.length)
      this.#note = "The log has no such verdict from that moment. These are the nearest.";
  }

  #stopLoading() {
    this.poller?.stop();
    this.poller = this.#note = null;
  }

  /** Every word must match. The name of a verdict matches only the new verdict. */
  #matching() {
    const words = this.query.filter.toLowerCase().split(/\s+/).filter(Boolean);
    const has = ({ kind, id, to, reason }, word) =>
      STATES.has(word)
        ? to.toLowerCase() === word
        : `${kind} ${id} ${reason}`.toLowerCase().includes(word);
    return this.#events.filter(
      (event) => event.kind === "gap" || words.every((word) => has(event, word)),
    );
  }

  #togglePause() {
    this.isPaused = !this.isPaused;
    this.#marked = null;
    this.#stopLoading();
    this.#change({ at: null, id: null });
  }

  #change(query) {
    this.#offset = 0;
    this.page.setQuery(Object.assign(this.query, query));
  }

  #turn(rows) {
    this.isPaused = true;
    this.#offset = Math.max(0, this.#offset + rows);
    this.page.redraw();
  }

  render() {
    const { log } = this.page.connection;
    const { at, filter } = this.query;
    const isHeld = this.isPaused || isReadingEvents();
    if (!isHeld) {
      this.#events = log.events.toReversed();
      this.#addedWhenShown = log.added;
    }
    const matching = this.#matching();
    const verdicts = matching.filter(({ kind }) => kind !== "gap");
    const shown = matching.slice(this.#offset, this.#offset + ROWS);
    const waiting = number(log.added - this.#addedWhenShown);
    const held = at
      ? `Paused at ${moment(at)}`
      : `${this.isPaused ? "Paused" : "Held while you read"}, ${waiting} new`;
    return [
      intro(
        "Timeline",
        "Every change of a verdict, newest first. Each time is a link to that moment.",
      ),
      h(
        "div.toolbar",
        searchBox("filter", "Filter by id, verdict or reason", filter, (filter) =>
          this.#change({ filter }),
        ),
        h(
          "button",
          { id: "pause", onclick: () => this.#togglePause() },
          this.isPaused ? "Resume" : "Pause",
        ),
      ),
      warning(this.#note),
      h(
        "section.card",
        h(
          "div.card-head",
          h("h2", isHeld ? held : count(verdicts.length, "recent verdict")),
          h(
            "div.toolbar",
            button("Newer", this.#offset > 0, () => this.#turn(-ROWS)),
            button("Older", this.#offset + ROWS < matching.length, () => this.#turn(ROWS)),
          ),
          h("p.muted", PHI_EXPLAINED),
        ),
        shown.length
          ? eventList(shown, { filter, marked: this.#marked })
          : empty(
              filter
                ? `None of the ${number(this.#events.length)} verdicts loaded matches.`
                : "No verdicts yet.",
            ),
      ),
    ];
  }
}
