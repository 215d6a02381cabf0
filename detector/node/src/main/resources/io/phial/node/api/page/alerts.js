import { change, refusalOf } from "./api.js";
import { h } from "./dom.js";
import { authorName, incidentLength, moment, plainReason, withQuery } from "./format.js";
import { button, card, clientLink, notes, subjectLink, verdict, warning } from "./widgets.js";

const DETAIL_LINES = 5;
const DURATIONS = ["1h", "2h", "8h", "1d", "7d"];

/** The open alerts and the mutes, or only those about one client or one prefix. */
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
    const own = alerts.filter((alert) => namedIn(alert).some((name) => covers(id, name)));
    const ownMutes = mutes.filter((mute) => covers(id, mute.id) || covers(mute.id, id));
    const items = [
      ...own.toSorted((a, b) => rank(a) - rank(b)).map((one) => this.#alert(one)),
      ...ownMutes.map((mute) => this.#mute(mute)),
    ];
    if (id && !items.length && this.#prefix === null) return null;
    return card(
      {
        title: own.length || mayBeOld ? "Alerts" : "No alert is open",
        about: mayBeOld && "This list may be out of date.",
        action: !id && this.muteButton(),
      },
      this.#prefix !== null && this.#form(),
      warning(this.#error),
      items.length > 0 && h("ul.alerts", { "aria-label": "Alerts and mutes" }, items),
    );
  }

  /** Opens or closes the form. The view of a client or a group places it itself. */
  muteButton() {
    const onclick = () => this.#showForm(this.#prefix === null ? this.id : null);
    const toggle = { id: "mute", "aria-expanded": this.#prefix !== null, onclick };
    return this.page.mayChange && h("button", toggle, "Mute…");
  }

  #alert(alert) {
    const { key, kind, subject, examples, members, mutedUntil, closesAt, since } = alert;
    const reason = plainReason(alert.reason);
    const times = [
      closesAt
        ? `from ${moment(since)}, for ${incidentLength(alert.recoveredAt - since, alert)}`
        : `since ${moment(since)}`,
      mutedUntil && `muted by ${authorName(alert.mutedBy)} until ${moment(mutedUntil)}`,
      closesAt && `closes at ${moment(closesAt)} if it stays well`,
    ];
    const open = alert.warning ? verdict("SUSPECT", "Warning") : verdict("DEAD", "Open");
    const unmuted = closesAt ? verdict("ALIVE", "Recovered") : open;
    const state = mutedUntil ? verdict("LEFT", "Muted") : unmuted;
    const details = alert.details.trimEnd().split("\n").slice(-DETAIL_LINES).join("\n");
    const mayMute = this.page.mayChange && !mutedUntil && kind !== "PHIAL" && kind !== "BLIND";
    return h(
      "li",
      { key, "data-alert": key },
      h("p", state, subjectLink(kind, subject), h("small.muted", times.filter(Boolean).join(" · "))),
      mayMute && button("Mute…", true, () => this.#showForm(subject || "*")),
      h("div.reason", closesAt ? `Before it recovered: ${reason}` : reason),
      examples.length > 0 && h("p.examples", "For example", examples.map((id) => clientLink(id))),
      members.map((one) => h("p.examples", clientLink(one.id), h("span", plainReason(one.reason)))),
      details && !closesAt && h("pre", details),
      notes({ ...alert, runbook: alert.runbook?.replace(/^(?=\/)/, this.page.connection.url) }),
    );
  }

  #mute({ id, from, until, reason, author }) {
    const isPlanned = from > this.page.connection.summary.at;
    const when = `${isPlanned ? `from ${moment(from)} ` : ""}until ${moment(until)}`;
    const end = () => this.#send("DELETE", id, { from });
    return h(
      "li",
      { key: `mute ${id} ${from}`, "data-mute": id },
      h(
        "p",
        h("b", isPlanned ? "Planned mute" : "Mute"),
        h("span.id", id),
        h("small.muted.reason", `by ${authorName(author)}, ${when}`),
      ),
      this.page.mayChange && button(isPlanned ? "Cancel" : "Unmute", true, end),
      reason && h("div.reason", reason),
    );
  }

  #form() {
    const onsubmit = (event) => {
      event.preventDefault();
      const { prefix, from, ...query } = Object.fromEntries(new FormData(event.target));
      this.#send("PUT", prefix.trim(), { ...query, from: from && Date.parse(from) });
    };
    const prefix = { name: "prefix", value: this.#prefix, required: true, autocapitalize: "off" };
    return h(
      "form.toolbar.mute",
      { key: this.#prefix, onsubmit },
      h("label", "Id or prefix", h("input", { ...prefix, placeholder: "shop/" })),
      h("label.from", "From (empty for now)", h("input", { name: "from", type: "datetime-local" })),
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
    } catch (error) {
      this.#error = refusalOf(error);
      this.page.redraw();
    }
  }
}

const namedIn = ({ subject, examples, members }) => [
  subject,
  ...examples,
  ...members.map(({ id }) => id),
];

/** Whether a prefix, or the id of a client, covers a name. */
function covers(prefix, name) {
  const start = prefix.replace(/\*$|(?<=[^-/_.:*])$/, (star) => (star ? "" : "/"));
  return name === prefix || name.startsWith(start);
}

/** What is wrong now comes first, then warnings, then what is muted, then what has recovered. */
const rank = ({ closesAt, mutedUntil, warning }) => (closesAt ? 3 : mutedUntil ? 2 : Number(warning));
