import { change } from "./api.js";
import { h } from "./dom.js";
import { moment, withQuery } from "./format.js";
import { button, card, clientLink, nodeLink, verdict, warning } from "./widgets.js";

const DETAIL_LINES = 5;
const DURATIONS = ["1h", "2h", "8h", "1d", "7d"];

/** The open alerts and the mutes, or only those that name one client. */
export class AlertCard {
  /** The prefix that the form opened with, or null while it is closed. */
  #prefix = null;
  #error;

  constructor(page, id = "") {
    this.page = page;
    this.id = id;
  }

  render() {
    const { id, page } = this;
    const { alerts, mutes, areAlertsPartial } = page.connection.summary;
    const mayBeOld = areAlertsPartial || page.connection.state !== "live";
    const own = alerts.filter((alert) => !id || namedIn(alert).includes(id));
    const items = [
      ...own.toSorted((a, b) => !!a.mutedUntil - !!b.mutedUntil).map((one) => this.#alert(one)),
      ...mutes.filter((mute) => !id || mute.id === id).map((mute) => this.#mute(mute)),
    ];
    if (id && !items.length && this.#prefix === null) return null;
    const onclick = () => this.#showForm(this.#prefix === null ? id : null);
    const toggle = { id: "mute", "aria-expanded": this.#prefix !== null, onclick };
    return card(
      {
        title: own.length || mayBeOld ? "Alerts" : "No alert is open",
        about: mayBeOld && "This list may be out of date.",
        action: page.mayMute && h("button", toggle, "Mute…"),
      },
      this.#prefix !== null && this.#form(),
      warning(this.#error),
      items.length > 0 && h("ul.alerts", { tabindex: 0, "aria-label": "Alerts and mutes" }, items),
    );
  }

  #alert(alert) {
    const { key, kind, subject, reason, examples, members, mutedUntil, closesAt } = alert;
    const notes = [
      `since ${moment(alert.openedAt)}`,
      mutedUntil && `muted until ${moment(mutedUntil)}`,
      closesAt && `closes at ${moment(closesAt)} if it stays well`,
    ];
    const open = alert.warning ? verdict("SUSPECT", "Warning") : verdict("DEAD", "Open");
    const unmuted = closesAt ? verdict("SUSPECT", "Recovering") : open;
    const state = mutedUntil ? verdict("LEFT", "Muted") : unmuted;
    const details = alert.details.trimEnd().split("\n").slice(-DETAIL_LINES).join("\n");
    const mayMute = this.page.mayMute && !mutedUntil && kind !== "PHIAL" && kind !== "BLIND";
    return h(
      "li",
      { key, "data-alert": key },
      h("p", state, subjectLink(alert), h("small.muted", notes.filter(Boolean).join(" · "))),
      mayMute && button("Mute…", true, () => this.#showForm(subject || "*")),
      h("div.reason", closesAt ? `Before it recovered: ${reason}` : reason),
      examples.length > 0 && h("p.examples", "For example", examples.map((id) => clientLink(id))),
      members.map((one) => h("p.examples", clientLink(one.id), h("span", one.reason))),
      details && h("pre", details),
    );
  }

  #mute({ id, until, reason }) {
    return h(
      "li",
      { key: `mute ${id}`, "data-mute": id },
      h("p", h("b", "Mute"), h("span.id", id), h("small.muted", `until ${moment(until)}`)),
      this.page.mayMute && button("Unmute", true, () => this.#send("DELETE", id, {})),
      reason && h("div.reason", reason),
    );
  }

  #form() {
    const onsubmit = (event) => {
      event.preventDefault();
      const { prefix, ...query } = Object.fromEntries(new FormData(event.target));
      this.#send("PUT", prefix.trim(), query);
    };
    const prefix = { name: "prefix", value: this.#prefix, required: true, autocapitalize: "off" };
    return h(
      "form.toolbar.mute",
      { key: this.#prefix, onsubmit },
      h("label", "Id or prefix", h("input", { ...prefix, placeholder: "shop/" })),
      h("label", "For", h("select", { name: "for" }, DURATIONS.map((text) => h("option", text)))),
      h("label", "Reason", h("input", { name: "reason", maxlength: 128 })),
      h("button", "Mute"),
    );
  }

  #showForm(prefix) {
    this.#prefix = prefix;
    this.#error = null;
    // What has the focus would stay on the page.
    document.getElementById("mute")?.focus();
    this.page.redraw();
    document.querySelector("form.mute input")?.focus();
  }

  async #send(method, prefix, query) {
    try {
      await change(method, withQuery(`v1/mutes/${encodeURIComponent(prefix)}`, query));
      this.#showForm(null);
      this.page.connection.hurry();
    } catch ({ status, message }) {
      this.#error = status
        ? `The node refused: ${message}`
        : "The node that served this page does not answer. Open the page on another node.";
      this.page.redraw();
    }
  }
}

const namedIn = ({ subject, examples, members }) => [
  subject,
  ...examples,
  ...members.map(({ id }) => id),
];

function subjectLink({ kind, subject }) {
  if (kind === "BLIND") return h("b", "Phial cannot tell");
  if (kind === "CLIENT" || kind === "MACHINE") return clientLink(subject);
  if (kind === "PHIAL") return h("span", "Node ", nodeLink(subject));
  const href =
    kind === "GROUP"
      ? withQuery("#/groups", { open: subject.replace(/[^/]*$/, "") })
      : withQuery("#/clients", { search: subject, verdict: "DEAD" });
  return h("a.id", { href }, subject || "*");
}
