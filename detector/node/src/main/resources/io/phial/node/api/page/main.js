// Starts the page and shows the view that the address names. A view has a `title` and `render()`,
// and may have a `poller`, `isPaused` and `close()`.
// All modules load now, because their node may die later.

import { getJson, mayLinkTo, mayMoveTo, Poller, sleep } from "./api.js";
import { ClientDetail } from "./client.js";
import { ClientSearch } from "./clients.js";
import { Connection } from "./connection.js";
import { h, isSelected, patch } from "./dom.js";
import { Editor } from "./editor.js";
import { moment, withQuery } from "./format.js";
import { GroupDetail } from "./group.js";
import { GroupTree } from "./groups.js";
import { headlineOf, isGone } from "./health.js";
import { Incidents } from "./incidents.js";
import { Nodes } from "./nodes.js";
import { Overview } from "./overview.js";
import { Past } from "./past.js";
import { Rights } from "./rights.js";
import { Setup } from "./setup.js";
import { callerLine, identify, returnToSavedView, signIn } from "./sign-in.js";
import { Timeline } from "./timeline.js";
import { intro, verdict, warning } from "./widgets.js";

const REDRAW_PAUSE_MS = 250;
const CLICK_MS_MAX = 1000;
const MOVE_NOTICE_MS = 15_000;
const RELOAD_CHECK_MS = 3000;
const TABS = [
  ["", "Overview", Overview],
  ["incidents", "Incidents", Incidents],
  ["clients", "Clients", ClientSearch, ClientDetail],
  ["groups", "Groups", GroupTree, GroupDetail],
  ["setup", "Setup", Setup],
  ["nodes", "Nodes", Nodes],
  ["timeline", null, Timeline],
];

const [bar, notice, content, aside] = ["bar", "notice", "view", "extension"].map((id) =>
  document.getElementById(id),
);
const config = await load("page/config.json", () => getJson("page/config.json"));
// The demo serves the page itself, and its nodes are open.
const caller = config.extension ? { open: true } : await findCaller();
const connection = new Connection(
  nodeUrls(),
  (hasMoved) => {
    if (hasMoved) view.poller?.restart();
    redrawSoon();
  },
  () => connection.reloadPage(),
);
const reloader = new Poller(reloadIfNeeded, () => RELOAD_CHECK_MS);
const clientListeners = [];
let view;
let tab;
let redrawTimer;
let pressedAt = 0;

/** What views and the extension can use. */
const page = {
  connection,
  redraw,
  past: new Past(connection, (isUrgent) => (isUrgent ? redraw() : redrawSoon())),
  isOpen: caller.open,
  rights: new Rights(caller),
  /** Draws a view that has become another, as when a form gives way to its result. */
  showFromTop() {
    content.replaceChildren();
    redraw();
    focusTop();
  },
  /** Keeps a view's state in the address, without opening the view anew. */
  setQuery(parameters) {
    history.replaceState(history.state, "", withQuery(location.hash.split("?")[0], parameters));
    redraw();
  },
  /** Keeps state that does not belong in a link. `history.state` has it again after Back. */
  remember(state) {
    history.replaceState({ ...history.state, ...state }, "");
  },
  /** Calls back with the id and an element to fill whenever the view of a client opens. */
  onClient(listener) {
    clientListeners.push(listener);
    if (view.slot) listener(view.id, view.slot);
  },
};

async function load(name, request) {
  for (;;) {
    try {
      return await request();
    } catch (error) {
      patch(notice, [warning(`Cannot load ${name}: ${error.message}. Retrying.`)]);
      await sleep(1000);
    }
  }
}

async function findCaller() {
  const { caller, problem } = await load("v1/whoami", identify);
  if (caller) return caller;
  patch(bar, [brand()]);
  patch(notice, []);
  return signIn(content, problem, config.signIn);
}

function nodeUrls() {
  if (config.extension) return config.nodes;
  const own = new URL(".", location.href).href.slice(0, -1);
  return [...new Set([own, ...config.nodes.filter(mayMoveTo)])];
}

async function reloadIfNeeded(signal) {
  if (config.extension || view.isPaused || isSelected(content)) return;
  if (await connection.needsReload(signal).catch(() => false)) connection.reloadPage();
}

function route() {
  const [, name, id, query] = location.hash.match(/^#?\/?([^/?]*)\/?([^?]*)(.*)/);
  view?.poller?.stop();
  view?.close?.();
  const [path, , View, Detail] = TABS.find(([path]) => path === name) ?? TABS[0];
  tab = path;
  const parameters = Object.fromEntries(new URLSearchParams(query));
  if (Detail && id) view = new Detail(page, decode(id));
  else if (View === Setup && (parameters.add || parameters.edit)) view = new Editor(page, parameters);
  else view = new View(page, parameters);
  document.title = `${view.title} · Phial`;
  content.replaceChildren();
  if (connection.summary) view.poller?.restart();
  redraw();
  if (view.slot) clientListeners.forEach((listener) => listener(view.id, view.slot));
}

function decode(id) {
  try {
    return decodeURIComponent(id);
  } catch {
    return id;
  }
}

/** Draws many changes at once, and moves nothing away under a click. */
function redrawSoon() {
  redrawTimer ??= setTimeout(() => {
    redrawTimer = null;
    if (Date.now() - pressedAt < CLICK_MS_MAX) redrawSoon();
    else redraw();
  }, REDRAW_PAUSE_MS);
}

function redraw() {
  document.body.dataset.connection = connection.state;
  page.past.beginRender();
  patch(bar, header());
  patch(notice, notices());
  patch(
    content,
    connection.summary
      ? view.render()
      : [
          intro("Waiting for a node…", "The dashboard starts as soon as a Phial node answers."),
          view.slot,
        ],
  );
}

function brand(summary) {
  return h(
    "div.brand",
    h("img", { src: "page/favicon.svg", alt: "" }),
    h("b", "Phial"),
    summary && h("span.muted", `cluster ${summary.cluster}`),
  );
}

function header() {
  const { state, summary } = connection;
  const link = ([path, label]) =>
    h("a", { href: `#/${path}`, "aria-current": path === tab ? "page" : null }, label);
  const live = isSelected(content) ? "Live, except selected text" : `Live from ${summary?.self}`;
  const status = {
    connecting: ["UNKNOWN", "Connecting"],
    live: ["ALIVE", live],
    stale: ["SUSPECT", "Stale"],
  };
  return [
    brand(summary),
    h("nav", { "aria-label": "Views" }, TABS.filter(([, label]) => label).map(link)),
    h(
      "div",
      { id: "connection", "data-state": state, "data-node": summary?.self },
      verdict(...status[state]),
    ),
  ];
}

/** Screen readers announce these, so they hold nothing that changes every second. */
function notices() {
  const { state, summary, move, streamProblem, answeredAt } = connection;
  if (state === "connecting") return [];
  if (state === "stale") {
    // A link also works where the content security policy or the page's origin forbids reading.
    const other = summary.nodes.find((node) => !isGone(node) && node.id !== summary.self);
    return [
      h(
        "p.banner",
        `The dashboard is stale: no node has answered since ${moment(answeredAt)}. Retrying. `,
        other &&
          mayLinkTo(other.url) &&
          h("a", { href: `${other.url}/${location.hash}` }, `Open it on ${other.id}`),
      ),
    ];
  }
  const isWell = headlineOf(summary).verdict === "ALIVE";
  return [
    warning(streamProblem && `The verdicts listed may be stale (${streamProblem}). Retrying.`),
    move &&
      Date.now() - move.at < MOVE_NOTICE_MS &&
      h("p.banner.calm", `Node ${move.from} stopped answering, so the dashboard moved to ${move.to}.`),
    h("p.spoken", isWell ? "All is well." : "Something needs attention. See the overview."),
  ];
}

function focusTop() {
  content.focus({ preventScroll: true });
  scrollTo(0, 0);
}

addEventListener("hashchange", () => {
  route();
  focusTop();
});
addEventListener("pointerdown", () => (pressedAt = Date.now()));
addEventListener("pointerup", () => (pressedAt = 0));
document.addEventListener("visibilitychange", () => {
  connection.restart();
  reloader.restart(RELOAD_CHECK_MS);
  if (connection.summary) view.poller?.restart();
});

patch(document.getElementById("caller"), callerLine(caller, Boolean(config.signIn)));
returnToSavedView();
route();
connection.restart();
reloader.restart(RELOAD_CHECK_MS);
if (config.extension) {
  aside.hidden = false;
  (await import(config.extension)).mount(aside, page);
}
