import { AlertCard } from "./alerts.js";
import { Poller } from "./api.js";
import { ClientList } from "./clients.js";
import { h } from "./dom.js";
import { editLink, lookUp } from "./expectation.js";
import { count, number, withQuery } from "./format.js";
import { incidentsCard } from "./incidents.js";
import { availabilityCard } from "./past.js";
import { groupPrefix } from "./rights.js";
import { intro, notes, unreadable, verdict, warning } from "./widgets.js";

/** One group: how available it was, its members and its incidents. */
export class GroupDetail {
  /** The answer about its own minimum. The summary's list of unmet ones may be cut. */
  #found;
  #error;

  constructor(page, prefix) {
    this.page = page;
    this.id = this.title = prefix.replace(/(?<=[^-/_.:])\/+$/, "");
    this.prefix = groupPrefix(this.id);
    this.alerts = new AlertCard(page, this.prefix);
    this.members = new ClientList(page, { prefix: this.id });
    this.minimum = new Poller((signal) => this.#load(signal));
    const pollers = page.rights.mayReadSome(this.prefix) ? [this.members.poller, this.minimum] : [];
    this.poller = {
      restart: () => pollers.forEach((one) => one.restart()),
      stop: () => pollers.forEach((one) => one.stop()),
    };
  }

  async #load(signal) {
    try {
      this.#found = await lookUp(this.page.connection, this.prefix, signal);
      this.#error = null;
    } catch ({ message }) {
      if (!signal.aborted) this.#error = `Cannot tell whether it has its minimum: ${message}`;
    }
    this.page.redraw();
  }

  render() {
    const { page, id, prefix } = this;
    if (!page.rights.mayReadSome(prefix)) return unreadable(prefix);
    const { expectation, partial } = this.#found ?? {};
    const expected = expectation?.min ? expectation : undefined;
    const isWhole = page.rights.mayRead(prefix);
    const min = expected?.min ?? 1;
    const add = withQuery("#/setup", { add: "group", name: id });
    const mayAdd = this.#found && !expected && page.rights.mayExpect(prefix);
    const about = `The group counts as up while at least ${count(min, "client")} of it ${min > 1 ? "are" : "is"} up.`;
    return [
      intro(
        [h("span.id", id), " ", expected && !this.#error && stateOf(expected, partial)],
        "The clients whose ids begin with this.",
      ),
      h(
        "div.toolbar",
        editLink(page, expected),
        mayAdd && h("a.button", { href: add }, "Require a minimum"),
        this.alerts.muteButton(),
      ),
      notes(expected ?? {}),
      warning(this.#error),
      warning(!isWhole && "You may read only a part of this group. All that follows is about that part."),
      this.alerts.render(),
      availabilityCard(page.past, { prefix: id }, expected?.met === false, this.#found && about),
      incidentsCard(page, { of: { prefix }, rows: 10 }),
      ...this.members.render(),
    ];
  }
}

function stateOf({ met, live, min, management }, isPartial) {
  if (met) return verdict("ALIVE", "Has its minimum");
  if (management?.fault) return verdict("DEAD", "Failing");
  const score = `${number(live)} of ${number(min)} live`;
  return isPartial ? verdict("UNKNOWN", `At least ${score}`) : verdict("DEAD", score);
}
