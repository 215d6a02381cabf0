// Reads the history, and draws how available a client or a group was.
import { h } from "./dom.js";
import { lookUp } from "./expectation.js";
import { availability, count, moment, span, withQuery } from "./format.js";
import { card, choice, empty, warning } from "./widgets.js";

const DAY_MS = 86_400_000;
const PERIODS = [
  { label: "24 hours", ms: DAY_MS, parts: 48 },
  { label: "7 days", ms: 7 * DAY_MS, parts: 56 },
  { label: "90 days", ms: 90 * DAY_MS, parts: 90 },
];
const FRESH_MS = 30_000;
const ANSWERS_MAX = 500;
const PAGES_MAX = 5;

/**
 * Answers about the chosen period. A view asks while it renders, and is drawn again when the answer
 * has come. The questions go out one at a time, because a node's database answers them so.
 */
export class Past {
  period = PERIODS[0];
  #answers = new Map();
  #wanted = new Map();
  #isLoading = false;

  constructor(connection, onChange) {
    this.connection = connection;
    this.onChange = onChange;
  }

  /** The start of the period, by the node's clock. */
  get from() {
    return this.connection.summary.at - this.period.ms;
  }

  /** Call before a view renders, so that no question of an earlier view delays its own. */
  beginRender() {
    this.#wanted.clear();
  }

  /** Forgets all answers, because the user has changed something. */
  refresh() {
    this.#answers.clear();
  }

  /**
   * Returns the last answer as { value, error }, which is empty at first.
   *
   * @param version asks again as soon as it changes
   */
  ask(name, load, version = "") {
    const key = `${this.period.label} ${name}`;
    const known = this.#answers.get(key) ?? {};
    const isFresh = known.version === version && Date.now() < known.freshUntil;
    if (!isFresh && !document.hidden) {
      this.#wanted.set(key, { load, version });
      queueMicrotask(() => this.#load());
    }
    return known;
  }

  async #load() {
    const [next] = this.#wanted;
    if (this.#isLoading || !next) return;
    const [key, { load, version }] = next;
    this.#isLoading = true;
    const { value: before } = this.#answers.get(key) ?? {};
    const answer = await load().then(
      (value) => ({ value }),
      ({ message, status }) => ({ value: before, error: message, isBusy: status === 503 }),
    );
    // A node that has just started may have more to tell in a moment.
    const freshMs = answer.error || answer.value?.partial || answer.value?.isChanging ? 3000 : FRESH_MS;
    this.#answers.delete(key);
    this.#answers.set(key, { ...answer, version, freshUntil: Date.now() + freshMs });
    if (this.#answers.size > ANSWERS_MAX) this.#answers.delete(this.#answers.keys().next().value);
    this.#wanted.delete(key);
    this.#isLoading = false;
    this.onChange();
    this.#load();
  }

  /** Reads entries, newest first. `isCut` says that there are older ones. */
  async history(query, pages = PAGES_MAX) {
    const all = { entries: [], partial: false };
    let after;
    do {
      const page = await this.connection.get(
        withQuery("/v1/history", { limit: 1000, ...query, after }),
      );
      all.entries.push(...page.entries);
      all.partial ||= page.partial;
      all.keptSince = page.keptSince;
      after = page.next;
    } while (after && --pages > 0);
    return { ...all, isCut: Boolean(after) };
  }

  /** Returns the expectation of a client, if there is one. */
  expectation(id) {
    const { expectation } = this.ask(`expectation ${id}`, () => lookUp(this.connection, id)).value ?? {};
    return expectation?.min ? undefined : expectation;
  }

  /** Takes { subject } for a client, or { prefix } for a group. */
  availability(of, version) {
    const { parts } = this.period;
    const path = () => withQuery("/v1/availability", { ...of, from: this.from, parts });
    return this.ask(JSON.stringify(of), () => this.connection.get(path()), version);
  }

  choice() {
    const options = PERIODS.map((period) => [period, period.label]);
    return choice("Period", options, this.period, (period) => {
      this.period = period;
      this.onChange(true);
    });
  }
}

/** Any time down colours a part, however short it was. */
function bar({ from, to, parts, outages }) {
  const partMs = (to - from) / parts.length;
  const draw = ({ upMs, downMs, leftMs }, i) => {
    const state = downMs ? "DEAD" : upMs ? "ALIVE" : leftMs ? "LEFT" : "UNKNOWN";
    const unknownMs = partMs - upMs - downMs - leftMs;
    const lengths = Object.entries({ up: upMs, down: downMs, left: leftMs, unknown: unknownMs })
      .filter(([name, ms]) => ms > (name === "unknown" ? 1000 : 0))
      .map(([name, ms]) => `${span(ms)} ${name}`);
    const title = `From ${moment(from + i * partMs)}: ${lengths.join(", ")}`;
    return h("i", { "data-verdict": state, title });
  };
  return h("span.bar", { role: "img", "aria-label": count(outages, "outage") }, parts.map(draw));
}

/** A bar and a percentage, for a row of a list. */
export function smallBar({ value, error }) {
  if (!value) return h("span.muted", error ? "not available" : "");
  return h("span.uptime", bar(value), h("span", availability(value.availability)));
}

const GAPS = {
  DOWN: "no node was running",
  BLIND: "Phial had a monitoring gap",
  LOST: "a node dropped history",
  PRUNED: "the history does not reach back this far",
};

function downText(outages, downMs) {
  if (outages) return `${count(outages, "outage")}, down for ${span(downMs)} in all.`;
  return downMs ? `No outage, but failed checks count as ${span(downMs)} down.` : "No outage.";
}

export function availabilityCard(past, of, version, about) {
  const { value, error, isBusy } = past.availability(of, version);
  const head = { title: "Availability", action: past.choice(), about };
  if (!value && isBusy) return card(head, empty("The node is busy. Still adding up…"));
  if (!value) return card(head, empty(error ? `Cannot add it up: ${error}` : "Adding up…"));
  const { downMs, upMs, leftMs, unknownMs, outages, gaps, partial, from } = value;
  const causes = [...new Set(gaps.map(({ cause }) => GAPS[cause]))];
  const unknown = `No verdict for ${span(unknownMs)}, which does not count`;
  return card(
    head,
    warning(error && `This may be out of date: ${error}`),
    warning(partial && "This node may lack some of the history."),
    h(
      "p.figure",
      h("strong", { "data-availability": "" }, availability(value.availability)),
      " ",
      upMs + downMs
        ? `of the ${span(upMs + downMs)} watched in the last ${past.period.label}. ${downText(outages, downMs)}`
        : `It was neither known to be up nor down in the last ${past.period.label}.`,
    ),
    bar(value),
    h("p.axis", h("span", moment(from)), h("span", "now")),
    h(
      "p.legend",
      h("span.key-part", { "data-verdict": "ALIVE" }, "Up"),
      h("span.key-part", { "data-verdict": "DEAD" }, "Down at some time"),
      leftMs > 0 && h("span.key-part", { "data-verdict": "LEFT" }, "Had left"),
      unknownMs >= 1000 &&
        h(
          "span.key-part",
          { "data-verdict": "UNKNOWN" },
          unknown,
          causes.length ? ` (at times ${causes.join(", or ")})` : "",
        ),
    ),
  );
}
