import { Poller } from "./api.js";
import { h } from "./dom.js";
import { count, number, withQuery } from "./format.js";
import { clientTotal, unmetOf } from "./health.js";
import { smallBar } from "./past.js";
import {
  clientLink,
  empty,
  firstClientHelp,
  groupLink,
  intro,
  table,
  verdict,
  warning,
} from "./widgets.js";

const ROWS = 50;
const UNMET_MAX = 1000;
const INDENTS_MAX = 6;
const TROUBLES = ["DEAD", "SUSPECT", "UNKNOWN"];
/** Adding up a larger group would keep the database busy. Its own view still tries. */
const BAR_CLIENTS_MAX = 1000;

/** The tree of id prefixes. One branch is open at a time, which bounds the scans and the rows. */
export class GroupTree {
  title = "Groups";
  poller = new Poller((signal) => this.#load(signal));
  /** The answers for the open levels, by prefix. */
  #levels = new Map();
  #error;

  /** `open` is the prefix of the deepest open level, such as "shop/web/". */
  constructor(page, { open = "" }) {
    this.page = page;
    this.open = open;
  }

  async #load(signal) {
    const ends = [...this.open.matchAll(/\//g)].map(({ index }) => index + 1);
    const prefixes = [0, ...ends].map((end) => this.open.slice(0, end));
    this.#levels = new Map([...this.#levels].filter(([prefix]) => prefixes.includes(prefix)));
    // A level that was just opened does not wait for the others.
    prefixes.sort((a, b) => this.#levels.has(a) - this.#levels.has(b));
    try {
      for (const prefix of prefixes) {
        const get = (path, query) => this.page.connection.get(withQuery(path, { prefix, ...query }), signal);
        const [level, unmet] = await Promise.all([
          get("/v1/groups", { limit: ROWS }),
          get("/v1/expectations", { met: "false", limit: UNMET_MAX }),
        ]);
        this.#levels.set(prefix, { ...level, unmet, partial: level.partial || unmet.partial });
        this.page.redraw();
      }
      this.#error = null;
    } catch (error) {
      if (!signal.aborted) this.#error = `The counts may be stale: ${error.message}`;
    }
  }

  #show(open) {
    this.open = open;
    this.page.setQuery({ open });
    this.poller.restart();
  }

  render() {
    const top = this.#levels.get("");
    const rows = top ? this.#rows("", 0) : [];
    const isPartial = [...this.#levels.values()].some(({ partial }) => partial);
    return [
      intro("Groups", "The slashes in ids such as shop/web/0 form groups. The worst come first."),
      h("div.toolbar", this.page.past.choice()),
      warning(this.#error),
      !top && !this.#error && empty("Counting…"),
      top && !rows.length && !isPartial
        ? firstClientHelp(this.page)
        : top &&
          h(
            "section.card.group-tree",
            h("h2", count(clientTotal(top.total), "client"), isPartial && ", possibly incomplete"),
            table("Groups", ["Group", "State", "Live services.number.wide", `Last ${this.page.past.period.label}`], rows),
            h(
              "p.footnote",
              "Live services are alive, suspect, or unknown after a failover. Jobs are no services. ",
              "In a large cluster, these counts can be a minute old.",
            ),
          ),
    ];
  }

  #bar({ id, leaf, live, clients, score }) {
    const { past } = this.page;
    if (!id || !clients || clientTotal({ clients }) > BAR_CLIENTS_MAX) return null;
    if (leaf) return smallBar(past.availability({ subject: id }, live));
    return smallBar(past.availability({ prefix: id }, !live || Boolean(score)));
  }

  /** The rows of one level, and of the open level below it. */
  #rows(prefix, depth) {
    const level = this.#levels.get(prefix);
    const indent = (...name) =>
      h("div.branch", Array(Math.min(depth, INDENTS_MAX)).fill(h("span.indent")), ...name);
    if (!level) return [row(`wait ${prefix}`, indent(h("span.muted", "Counting…")), {})];
    const { expectations, total } = level.unmet;
    // The list is sorted, so it is whole for each group that ends before its last id.
    const cutAt = expectations.length < total ? expectations.at(-1).id : null;
    const { groups, moreUnmet } = withUnmet(level.groups, prefix, unmetOf({ unmet: expectations }));
    const rows = groups.flatMap((group) => {
      const below = `${group.id}/`;
      const isOpen = !group.leaf && this.open.startsWith(below);
      const onclick = () => this.#show(isOpen ? prefix : below);
      const isFailing = this.page.connection.summary.alerts?.some(
        ({ kind, subject, closesAt }) =>
          (kind === "CLIENT" || kind === "MANY") && !closesAt && `${subject}/`.startsWith(below),
      );
      const doubts = {
        isPartial: level.unmet.partial,
        isCut: cutAt !== null && (below > cutAt || cutAt.startsWith(below)),
      };
      const label = group.id.slice(prefix.length);
      const toggle = { "aria-expanded": isOpen, "aria-label": `Members of ${group.id}`, onclick };
      const name = !group.leaf
        ? [h("button.toggle", toggle), groupLink(group.id, `${label}/`)]
        : [
            h("span.toggle"),
            group.clients ? clientLink(group.id, label || group.id) : groupLink(group.id, label),
          ];
      return [
        row(`group ${group.id}`, indent(...name), { ...group, ...doubts, isFailing }, this.#bar(group)),
        ...(isOpen ? this.#rows(below, depth + 1) : []),
      ];
    });
    if (moreUnmet || cutAt) {
      const setup = h("a", { href: withQuery("#/setup", { search: prefix }) }, "More unmet expectations");
      rows.push(row(`unmet ${prefix}`, indent(setup), {}));
    }
    const others = clientTotal(level.rest);
    const href = withQuery("#/clients", { search: prefix });
    const link = h("a", { href }, count(others, "more client"));
    return others ? [...rows, row(`rest ${prefix}`, indent(link), level.rest)] : rows;
  }
}

/** Puts groups with unmet expectations first. One that is not listed is added without counts. */
function withUnmet(groups, prefix, unmet) {
  const listed = new Map(groups.map((group) => [group.id, group]));
  const first = new Map();
  for (const { id: expected, score } of unmet) {
    const path = expected.replace(/\/\*?$/, "");
    if (!path.startsWith(prefix)) continue;
    const id = prefix + path.slice(prefix.length).split("/")[0];
    if (!first.has(id)) first.set(id, { id, leaf: true, unmetBelow: 0, ...listed.get(id) });
    const group = first.get(id);
    if (id === path) group.score = score;
    else Object.assign(group, { leaf: false, unmetBelow: group.unmetBelow + 1 });
  }
  const shown = [...first.values()].filter(({ id }, index) => index < ROWS || listed.has(id));
  return {
    groups: [...shown, ...groups.filter(({ id }) => !first.has(id))],
    moreUnmet: shown.length < first.size,
  };
}

function row(key, name, group, bar) {
  const { id, live, clients } = group;
  // A service that is ALIVE is always live.
  const services = live === 0 && clients.ALIVE > 0 ? h("span.muted", "only jobs") : number(live);
  return { key, "data-group": id || null, cells: [name, stateOf(group), services, bar] };
}

function stateOf({ leaf, score, unmetBelow, clients, isFailing, isPartial, isCut }) {
  if ((score || unmetBelow) && isPartial) return verdict("UNKNOWN", "May be unmet");
  if (score) return verdict("DEAD", score);
  if (unmetBelow) return verdict("DEAD", `${isCut ? "≥ " : ""}${number(unmetBelow)} unmet`);
  if (!clients) return null;
  const trouble = TROUBLES.find((state) => clients[state]);
  if (!trouble && isFailing) return verdict("SUSPECT", "Open alert");
  if (!trouble && isCut) return verdict("UNKNOWN", "May be unmet");
  if (!trouble) return verdict(clients.ALIVE ? "ALIVE" : "LEFT");
  if (leaf) return verdict(trouble);
  return verdict(trouble, `${number(clients[trouble])} ${trouble.toLowerCase()}`);
}
