// @ts-check
// What several views say about an expectation, and do with it.
import { change } from "./api.js";
import { ask } from "./dialog.js";
import { h } from "./dom.js";
import { count, withQuery } from "./format.js";
import { groupPrefix } from "./rights.js";
import { clientLink, groupLink } from "./widgets.js";

/**
 * @typedef {object} Expectation as in the API's schema of that name
 * @property {string} id
 * @property {"client" | "group" | "job" | "probe"} kind
 * @property {number} min
 * @property {string} [source]
 * @property {string} [set]
 * @property {Record<string, string>} [schedule]
 * @property {Record<string, string>} [probe]
 * @property {Record<string, string>} [management]
 *
 * @typedef {object} Page what main.js gives to each view
 * @property {import("./connection.js").Connection} connection
 * @property {import("./past.js").Past} past
 * @property {import("./rights.js").Rights} rights
 * @property {() => void} redraw
 * @property {() => void} showFromTop
 */

/** @param {string} id */
export const pathOf = (id) => `v1/expectations/${encodeURIComponent(id)}`;

/** @param {Pick<Expectation, "id" | "min">} expectation */
export const linkTo = ({ id, min }) => (min ? groupLink(id) : clientLink(id));

/**
 * What an expectation's alerts are about, and what a right must cover.
 * @param {Expectation} expectation
 */
export const scopeOf = ({ id, min }) => (min ? groupPrefix(id) : id);

/**
 * Says what an expectation asks for.
 * @param {Partial<Expectation>} expectation
 */
export function describe({ min, schedule, probe }) {
  if (probe) return `Calls ${probe.url} every ${probe.interval}`;
  const times = schedule?.cron ?? schedule?.["on-calendar"];
  // A zone at the end of a timer's line wins over tz.
  if (/[^; ] +[A-Za-z][^; ]*$/.test(schedule?.["on-calendar"] ?? "")) return `Runs at ${times}`;
  if (times) return `Runs at ${times} (${schedule?.tz})`;
  if (schedule) return schedule.interval ? `Runs every ${schedule.interval}` : "Runs once";
  return min ? `Needs ${count(min, "live client")}` : "Must send heartbeats";
}

/**
 * Finds the expectation that a change of this id would hit. A group's id may end in a slash.
 * @param {Page["connection"]} connection
 * @param {string} id
 * @param {AbortSignal} [signal]
 * @returns {Promise<{ expectation?: Expectation, partial: boolean }>}
 */
export async function lookUp(connection, id, signal) {
  // Both candidates sort before all other ids that begin like this.
  const path = withQuery("/v1/expectations", { prefix: id, search: id, limit: 2 });
  /** @type {{ expectations: Expectation[], partial: boolean }} */
  const { expectations, partial } = await connection.get(path, signal);
  return { expectation: expectations.findLast((one) => one.id === id || scopeOf(one) === id), partial };
}

/**
 * Whether the user can change and forget an expectation on this page.
 * @param {Page} page
 * @param {Expectation} expectation
 */
export const isOwn = ({ rights }, expectation) =>
  expectation.source !== "settings" && !expectation.management && rights.mayExpect(scopeOf(expectation));

/**
 * A link to an expectation's form, if the user may use it.
 * @param {Page} page
 * @param {Expectation} [expectation]
 */
export function editLink(page, expectation) {
  if (expectation?.source === "settings") return h("span.muted", "Set in the settings");
  if (expectation?.management) return h("span.muted", "Set by annotations");
  if (!expectation || !isOwn(page, expectation) || (expectation.probe && !page.rights.mayProbe)) return null;
  return h("a.button", { href: withQuery("#/setup", { edit: expectation.id }) }, "Change");
}

/** @param {{ set?: string }} entry */
export const setWarning = ({ set }) =>
  set && `The set ${set} declares this. Change its file too, or the next phial apply undoes your change.`;

/** @param {Expectation} expectation */
function lossOf({ id, kind, min, probe }) {
  return {
    probe: `Phial stops calling ${probe?.url}, and deletes the probe${probe?.secrets ? " and its secrets" : ""}.`,
    job: "Phial deletes the job's schedule. Its ping URL stops working, and a missed run opens no alert.",
    group: `Phial no longer requires ${count(min, "live client")} in the group ${id}.`,
    client: "Phial no longer expects this client.",
  }[kind];
}

/**
 * Asks, then removes the expectation with this id, retires the client and closes the alert.
 * @param {Page} page
 * @param {string} id of a client or a group
 * @returns {Promise<boolean>} false if the user has cancelled. Fails like `change`.
 */
export async function forget({ connection, past }, id) {
  const { expectation, partial } = await lookUp(connection, id);
  const consequences = [
    expectation ? lossOf(expectation) : partial && "If it is expected, Phial deletes that expectation.",
    expectation && setWarning(expectation),
    expectation?.min
      ? "Its alert closes, and the history stays."
      : "If it is dead, it counts as having left, and its alert closes. The history stays. If it reports again, Phial watches it again.",
  ];
  if (!(await ask(`Forget ${id}?`, consequences, "Forget"))) return false;
  await change("DELETE", pathOf(id));
  past.refresh();
  connection.hurry();
  return true;
}
