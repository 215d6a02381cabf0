import { AlertCard } from "./alerts.js";
import { ClientList } from "./clients.js";
import { h } from "./dom.js";
import { count, withQuery } from "./format.js";
import { incidentsCard } from "./incidents.js";
import { availabilityCard } from "./past.js";
import { editLink } from "./setup.js";
import { intro, notes, verdict } from "./widgets.js";

/** One group: how available it was, its members and its incidents. */
export class GroupDetail {
  constructor(page, prefix) {
    this.page = page;
    this.id = this.title = prefix.replace(/(?<=[^-/_.:])\/+$/, "");
    this.prefix = /[-/_.:]$/.test(this.id) ? this.id : `${this.id}/`;
    this.alerts = new AlertCard(page, this.prefix);
    this.members = new ClientList(page, { prefix: this.id });
    this.poller = this.members.poller;
  }

  render() {
    const { page, id, prefix } = this;
    const expected = page.past.expectation(id);
    const min = expected?.min || 1;
    const unmet = page.connection.summary.unmet?.find((one) => one.id === id);
    const state = unmet
      ? verdict("DEAD", unmet.management?.fault ? "Failing" : `${unmet.live} of ${min} live`)
      : expected?.min > 0 && verdict("ALIVE", "Has its minimum");
    const add = withQuery("#/setup", { add: "group", name: id });
    const about = `The group counts as up while at least ${count(min, "client")} of it ${min > 1 ? "are" : "is"} up.`;
    return [
      intro([h("span.id", id), " ", state], "The clients whose ids begin with this."),
      h(
        "div.toolbar",
        editLink(page, expected) ||
          (page.mayChange && h("a.button", { href: add }, "Require a minimum")),
        this.alerts.muteButton(),
      ),
      notes(expected ?? {}),
      this.alerts.render(),
      availabilityCard(page.past, { prefix: id }, Boolean(unmet), about),
      incidentsCard(page, { of: { prefix }, rows: 10 }),
      ...this.members.render(),
    ];
  }
}
