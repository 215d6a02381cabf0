// What the nodes have decided about a sick pod and its Service.
import { h } from "./dom.js";
import { moment } from "./format.js";
import { card, verdict, warning } from "./widgets.js";

const ROWS = 10;
const STATES = {
  ejected: { look: "DEAD", label: "Ejected", text: "Ejected from its Service" },
  kept: { look: "SUSPECT", label: "Kept", text: "Kept in its Service" },
  refused: { look: "SUSPECT", label: "Not ejected", text: "Left to its own readiness probe" },
  ended: { look: "LEFT", label: "Ended" },
};
const describe = (state) => STATES[state] ?? { look: "UNKNOWN", label: state, text: state };

/** A line below the verdict in a list. */
export const ejectionNote = ({ ejection }) => ejection && h("span.next", describe(ejection.state).label);

export const ejectionBanner = ({ ejection }) =>
  warning(ejection && `${describe(ejection.state).text} since ${moment(ejection.since)}, because ${ejection.reason}.`);

/** The latest entries of the history, or nothing if there are none. */
export function ejectionsCard(past, { id, ejection }) {
  const load = () => past.history({ subject: id, kind: "ejection", from: past.from, limit: ROWS }, 1);
  const { entries = [] } = past.ask(`ejections ${id}`, load, `${ejection?.since}`).value ?? {};
  const row = ({ at, state, reason }) =>
    h(
      "li",
      { key: `${at} ${state}` },
      verdict(describe(state).look, describe(state).label),
      h("span.time", moment(at)),
      h("span.reason", reason),
    );
  return entries.length > 0 && card({ title: "Last ejections" }, h("ol.history", entries.map(row)));
}
