// Parts that several views share.

import { h, isSelected } from "./dom.js";
import { count, moment, nodeReason, withQuery, word } from "./format.js";

export const PHI_EXPLAINED =
  "Phi measures how unusual a silence is. On recorded networks, live senders reached phi 4 up to " +
  "8 times in 10,000 heartbeats. They also reached phi 8, during long outages.";

export const verdict = (state, label = word(state)) =>
  h("span.verdict", { "data-verdict": state }, label);
/** Lets a long id wrap after its separators, and not within a word. */
const wrappable = (id) => id.split(/(?<=[/._:])/).flatMap((part, i) => (i ? [h("wbr"), part] : part));
export const clientLink = (id, label = id) =>
  h("a.id", { href: `#/clients/${encodeURIComponent(id)}` }, ...wrappable(label));
export const groupLink = (prefix, label = prefix) =>
  h("a.id", { href: `#/groups/${encodeURIComponent(prefix)}` }, ...wrappable(label));

/** Links to what an alert is about. */
export function subjectLink(kind, subject) {
  if (kind === "DOWN") return h("b", "Phial was down");
  if (kind === "BLIND") return h("b", "Monitoring gap");
  if (kind === "PHIAL") return h("span", "Node ", nodeLink(subject));
  if (kind !== "GROUP" && kind !== "MANY") return clientLink(subject);
  return subject ? groupLink(subject) : h("a.id", { href: "#/clients?verdict=DEAD" }, "*");
}

/** The description and the runbook of an expectation or an alert. */
export const notes = ({ description, runbook }) =>
  (description || runbook) &&
  h(
    "p.notes",
    description && h("bdi", description),
    runbook && h("a", { href: runbook, rel: "noreferrer", target: "_blank" }, "Runbook"),
  );

export const nodeLink = (node) => h("a.id", { href: withQuery("#/nodes", { node }) }, node);
export const empty = (text) => h("p.empty", text);
/** Stands in for the view of something that the user may not read. Its lists would all be empty. */
export const unreadable = (id) => [
  intro(h("span.id", id)),
  warning(`You lack the right to read ${id}, so the dashboard can tell nothing about it.`),
];
export const warning = (text) => text && h("p.banner", text);
export const intro = (title, ...text) => h("div.intro", h("h1", title), h("p.muted", ...text));

export function card({ title, about, action }, ...content) {
  return h(
    "section.card",
    h("div.card-head", h("h2", title), action, about && h("p.muted", about)),
    ...content,
  );
}

/** A heading may end in classes for its column, as in "Phi.number". A row has `cells`. */
export function table(label, headings, rows) {
  const columns = headings.map((heading) => heading.match(/([^.]*)(.*)/));
  const row = ({ cells, ...attributes }) =>
    h(
      "tr",
      attributes,
      cells.map((cell, i) => h(`td${columns[i][2]}`, cell)),
    );
  const head = columns.map(([, name, classes]) => h(`th${classes}`, { scope: "col" }, name));
  return h("table", { "aria-label": label }, h("thead", h("tr", head)), h("tbody", rows.map(row)));
}

/** A button that keeps the focus when it becomes unavailable, unlike a disabled one. */
export function button(label, isAvailable, action) {
  return h(
    "button",
    { "aria-disabled": !isAvailable, onclick: isAvailable ? action : null },
    label,
  );
}

/** Buttons of which one is pressed. Options are pairs of value and label. */
export function choice(label, options, chosen, choose) {
  const option = ([value, text]) =>
    h("button", { "aria-pressed": value === chosen, onclick: () => choose(value) }, text);
  return h("div.choice", { role: "group", "aria-label": label }, options.map(option));
}

export function searchBox(id, label, value, onInput) {
  const oninput = ({ target }) => onInput(target.value.trim());
  return h("input", {
    id,
    value,
    oninput,
    type: "search",
    placeholder: label,
    "aria-label": label,
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: false,
  });
}

/** Links that add an expectation, as far as the user may. */
export function addButtons({ rights }) {
  const add = (kind, label) => h("a.button", { href: `#/setup?add=${kind}` }, label);
  return (
    rights.mayExpectSome &&
    h(
      "div.toolbar",
      rights.mayProbe && add("probe", "Watch a website or port"),
      add("job", "Watch a cron job"),
      add("group", "Require a minimum of replicas"),
    )
  );
}

export function firstClientHelp(page) {
  // Other users of a machine can read curl's arguments, so the token goes through a pipe.
  const curl = page.isOpen ? "curl -m 10" : 'echo "Authorization: Bearer $PHIAL_TOKEN" | curl -m 10 -H @-';
  return card(
    { title: page.rights.mayReadAll ? "No clients yet" : "No clients that you may read", about: "A client is a service, device or job that Phial watches." },
    h(
      "div.stack",
      addButtons(page),
      h("p.muted", "A program can also send heartbeats. It is dead when these stop:"),
      h("pre.command", `${curl} -X PUT '${page.connection.url}/v1/clients/web-1/beat?interval=5s'`),
    ),
  );
}

/** A list of names and values. It leaves out those without a value. */
export const facts = (all) =>
  h(
    "dl.facts",
    Object.entries(all).map(([name, value]) => value && h("div", h("dt", name), h("dd", value))),
  );

/** Whether the user selects text in the list of events, or moves through it by keyboard. */
export function isReadingEvents() {
  const list = document.querySelector(".events");
  return Boolean(list && (isSelected(list) || list.querySelector(":focus-visible")));
}

export function eventList(events, { filter, marked } = {}) {
  return h(
    "ol.events",
    events.map((event) =>
      event.kind === "gap" ? gapRow(event) : eventRow(event, filter, event === marked),
    ),
  );
}

function gapRow({ key, missed }) {
  return h(
    "li.gap",
    { key },
    `The dashboard missed ${missed == null ? "some events" : count(missed, "event")} here.`,
  );
}

function eventRow({ key, at, kind, id, from, to, reason, judge, partial }, filter, isMarked) {
  const href = withQuery("#/timeline", { at, id, filter });
  const text = kind === "node" ? nodeReason(reason) : reason;
  const notes = [
    from !== "UNKNOWN" && !reason.includes(`was ${from}`) && `was ${from.toLowerCase()}`,
    `judged by ${judge}`,
    partial && "another node may know better",
  ];
  return h(
    "li",
    { key, "data-event": key, "aria-current": isMarked || null },
    h("a.time", { href, title: `Link to this moment, ${new Date(at).toISOString()}` }, moment(at)),
    verdict(to),
    h("span", kind === "node" ? ["Node ", nodeLink(id)] : clientLink(id)),
    h("span.reason", h("bdi", text), " ", h("small.muted", notes.filter(Boolean).join(" · "))),
  );
}
