import { change, refusalOf } from "./api.js";
import { ask } from "./dialog.js";
import { h, reveal } from "./dom.js";
import { forget, setWarning } from "./expectation.js";
import { authorName, incidentLength, moment, plainReason, withQuery } from "./format.js";
import { NAME } from "./forms.js";
import { hasPrefix } from "./rights.js";
import { button, card, clientLink, notes, subjectLink, verdict } from "./widgets.js";

const DETAIL_LINES = 5;
const DURATIONS = ["1h", "2h", "8h", "1d", "7d"];

/** The open alerts and the mutes, or only those about one client or one prefix. */
export class AlertCard {
  /** The prefix that the form opened with, or null while it is closed. */
  #prefix = null;
  /** What came of the last action, as { text, isError }. */
  #outcome;
  #isBusy = false;

  constructor(page, id = "") {
    this.page = page;
    this.id = id;
  }

  /** If `mayBeGrouped`, the client is failing, and a grouped alert may stand for it without naming it. */
  render(mayBeGrouped = false) {
    const { id, page } = this;
    const { alerts, mutes, areAlertsPartial } = page.connection.summary;
    const mayBeOld = areAlertsPartial || page.connection.state !== "live";
    const naming = alerts.filter((alert) => namedIn(alert).some((name) => hasPrefix(name, id)));
    const grouped = alerts.filter(({ kind, subject }) => mayBeGrouped && kind === "MANY" && id.startsWith(subject));
    const own = naming.length ? naming : grouped;
    const ownMutes = mutes.filter((mute) => hasPrefix(mute.id, id) || hasPrefix(id, mute.id));
    const items = [
      ...own.toSorted((a, b) => rank(a) - rank(b)).map((one) => this.#alert(one)),
      ...ownMutes.map((mute) => (mute.recurring ? this.#recurringMute(mute) : this.#mute(mute))),
    ];
    if (id && !items.length && this.#prefix === null && !this.#outcome) return null;
    const none = page.rights.mayReadAll ? "No alert is open" : "No alert that you may read is open";
    return card(
      {
        title: own.length || mayBeOld ? "Alerts" : none,
        about: mayBeOld && "This list may be out of date.",
        action: !id && this.muteButton(),
      },
      this.#prefix !== null && this.#form(),
      this.#outcome && outcomeText(this.#outcome),
      items.length > 0 && h("ul.alerts", { "aria-label": "Alerts and mutes" }, items),
    );
  }

  /** Opens or closes the form. The view of a client or a group places it itself. */
  muteButton() {
    const onclick = () => this.#showForm(this.#prefix === null ? this.id : null);
    const toggle = { id: "mute", "aria-expanded": this.#prefix !== null, onclick };
    const { rights } = this.page;
    return (this.id ? rights.mayExpect(this.id) : rights.mayExpectSome) && h("button", toggle, "Mute…");
  }

  /** Forgets a client, which closes its alert. */
  forgetButton(id) {
    const task = async () => (await forget(this.page, id)) && `Forgot ${id}.`;
    return button("Forget…", true, () => this.#run(task));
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
    const target = subject || "*";
    const mayChange = kind !== "PHIAL" && kind !== "BLIND" && this.page.rights.mayExpect(target);
    const mayForget = mayChange && !closesAt && kind === "CLIENT";
    return h(
      "li",
      { key, "data-alert": key },
      h("p", state, subjectLink(kind, subject), h("small.muted", times.filter(Boolean).join(" · "))),
      h(
        "div.toolbar",
        mayChange && !mutedUntil && button("Mute…", true, () => this.#showForm(target)),
        mayForget && this.forgetButton(subject),
      ),
      h("div.reason", closesAt ? `Before it recovered: ${reason}` : reason),
      examples.length > 0 && h("p.examples", "For example", examples.map((id) => clientLink(id))),
      kind === "MANY" && !closesAt && h("p.examples", h("a", { href: deadUnder(subject) }, "List all that are dead")),
      members.map((one) => h("p.examples", clientLink(one.id), h("span", plainReason(one.reason)))),
      details && !closesAt && h("pre", details),
      notes({ ...alert, runbook: alert.runbook?.replace(/^(?=\/)/, this.page.connection.url) }),
    );
  }

  #recurringMute({ id, from, until, reason, author, recurring }) {
    const { cron, "on-calendar": calendar, tz, set } = recurring;
    const rule = `for ${recurring.for} at ${cron ?? calendar} (${tz})`;
    const next = from > this.page.connection.summary.at ? `next from ${moment(from)}` : `now until ${moment(until)}`;
    const end = async () => {
      const details = [`It mutes ${rule}. No further window will follow.`, setWarning(recurring)];
      if (!(await ask(`End the recurring mute of ${id}?`, details, "End it"))) return null;
      await change("DELETE", mutePath(id, cron ? { cron, tz } : { "on-calendar": calendar, tz }));
      return `Ended the recurring mute of ${id}.`;
    };
    return h(
      "li",
      { key: `mute ${id} ${cron ?? calendar} ${tz}`, "data-mute": id },
      h("p", h("b", "Recurring mute"), h("span.id", id), h("small.muted.reason", `by ${authorName(author)}, ${rule}, ${next}`)),
      set !== "(settings)" && this.page.rights.mayExpect(id) && button("End…", true, () => this.#run(end)),
      reason && h("div.reason", reason),
    );
  }

  #mute({ id, from, until, reason, author }) {
    const isPlanned = from > this.page.connection.summary.at;
    const when = `${isPlanned ? `from ${moment(from)} ` : ""}until ${moment(until)}`;
    const end = async () => {
      const action = isPlanned ? "Cancel the planned mute" : "End the mute";
      const details = [`It was set by ${authorName(author)}, and lasts ${when}.`, reason && `The reason: ${reason}`];
      if (!(await ask(`${action} of ${id}?`, details, action))) return null;
      await change("DELETE", mutePath(id, { from }));
      return `${isPlanned ? "Cancelled the planned" : "Ended the"} mute of ${id}.`;
    };
    return h(
      "li",
      { key: `mute ${id} ${from}`, "data-mute": id },
      h(
        "p",
        h("b", isPlanned ? "Planned mute" : "Mute"),
        h("span.id", id),
        h("small.muted.reason", `by ${authorName(author)}, ${when}`),
      ),
      this.page.rights.mayExpect(id) && button(isPlanned ? "Cancel…" : "Unmute…", true, () => this.#run(end)),
      reason && h("div.reason", reason),
    );
  }

  #form() {
    const onsubmit = (event) => {
      event.preventDefault();
      const { prefix, from, ...query } = Object.fromEntries(new FormData(event.target));
      this.#run(() => this.#addMute(prefix.trim(), { ...query, from: from ? Date.parse(from) : 0 }));
    };
    const prefix = { name: "prefix", value: this.#prefix, ...NAME, autocapitalize: "off" };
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
    this.#outcome = null;
    this.page.redraw();
    document.querySelector("form.mute input")?.focus();
  }

  async #addMute(prefix, query) {
    const { mutes } = this.page.connection.summary;
    const before = mutes.find(({ id, from, recurring }) => !recurring && id === prefix && from === query.from);
    if (before) {
      const details = [`It was set by ${authorName(before.author)}, and lasts until ${moment(before.until)}.`];
      if (!(await ask(`Replace the mute of ${prefix}?`, details, "Replace it"))) return null;
    } else if (await this.#coversNothing(prefix)) {
      const details = ["No client, expectation or alert has this prefix now. A prefix counts whole parts of an id: shop covers shop/web, but sho does not."];
      if (!(await ask(`Mute ${prefix}, which covers nothing?`, details, "Mute it anyway"))) return null;
    }
    const { from, until } = await change("PUT", mutePath(prefix, query));
    this.#prefix = null;
    document.getElementById("mute")?.focus({ preventScroll: true });
    return `${from ? `Will mute ${prefix} from ${moment(from)}` : `Muted ${prefix}`} until ${moment(until)}.`;
  }

  /** It says so only if it is sure, because a mute is often urgent. */
  async #coversNothing(prefix) {
    const { connection, rights } = this.page;
    const isAlerted = connection.summary.alerts.flatMap(namedIn).some((name) => hasPrefix(name, prefix));
    if (isAlerted || prefix === "*" || !rights.mayRead(prefix) || !rights.mayExpect(prefix)) return false;
    const isEmpty = (list) =>
      connection.get(withQuery(list, { prefix, limit: "0" })).then(({ total, partial }) => !total && !partial, () => false);
    return (await isEmpty("/v1/expectations")) && isEmpty("/v1/clients");
  }

  /** The task returns what it has done, or nothing if the user has cancelled. */
  async #run(task) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#outcome = await task().then(
      (text) => text && { text },
      (error) => ({ text: refusalOf(error), isError: true }),
    );
    this.#isBusy = false;
    this.page.connection.hurry();
    this.page.redraw();
    reveal("[data-outcome]");
  }
}

const deadUnder = (prefix) => withQuery("#/clients", { prefix, verdict: "DEAD" });

const mutePath = (prefix, query) => withQuery(`v1/mutes/${encodeURIComponent(prefix)}`, query);

const outcomeText = ({ text, isError }) =>
  h(isError ? "p.banner.reason" : "p.banner.calm.reason", { role: isError ? "alert" : "status", "data-outcome": "" }, text);

const namedIn = ({ subject, examples, members }) => [
  subject,
  ...examples,
  ...members.map(({ id }) => id),
];

/** What is wrong now comes first, then warnings, then what is muted, then what has recovered. */
const rank = ({ closesAt, mutedUntil, warning }) => (closesAt ? 3 : mutedUntil ? 2 : Number(warning));
