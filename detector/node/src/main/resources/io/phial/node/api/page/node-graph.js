import { h } from "./dom.js";
import { count, word } from "./format.js";

const SIZE = 420;
/** With more nodes, names point outwards and only shapes show the state. */
const ROOMY_NODES_MAX = 8;
const NAME_LENGTH_MAX = 12;
const CIRCLE = "M-8,0 a8,8 0 1 0 16,0 a8,8 0 1 0 -16,0";
const TRIANGLE = "M0,-9 L9,7 H-9 Z";
const CROSS = "M-8,-5 l3,-3 5,5 5,-5 3,3 -5,5 5,5 -3,3 -5,-5 -5,5 -3,-3 5,-5 Z";
const SHAPES = {
  ALIVE: CIRCLE,
  SUSPECT: TRIANGLE,
  UNREACHABLE: TRIANGLE,
  DEAD: CROSS,
  LEFT: "M-8,-2 h16 v4 h-16 Z",
  UNKNOWN: "M0,-9 L9,0 0,9 -9,0 Z",
};

/** Draws the nodes on a ring. An arrow follows the heartbeats from a node to its observer. */
export function nodeGraph(nodes, links, chosen, choose) {
  const isRoomy = nodes.length <= ROOMY_NODES_MAX;
  const radius = isRoomy ? 22 : Math.min(14, 360 / nodes.length);
  const ring = nodes.length === 1 ? 0 : 130;
  const places = new Map(
    nodes.map(({ id }, i) => {
      const angle = 2 * Math.PI * (i / nodes.length - (nodes.length === 2 ? 0.5 : 0.25));
      return [id, { x: ring * Math.cos(angle), y: ring * Math.sin(angle), angle }];
    }),
  );
  const heights = [...places.values()].map(({ y }) => y);
  const margin = isRoomy ? 68 : 82;
  const [top, bottom] = [Math.min(0, ...heights) - margin, Math.max(0, ...heights) + margin];
  const draw = ({ id, state }) => {
    const place = places.get(id);
    const name = id.length > NAME_LENGTH_MAX ? `…${id.slice(1 - NAME_LENGTH_MAX)}` : id;
    return h(
      "g.node",
      {
        key: id,
        transform: `translate(${place.x} ${place.y})`,
        "data-verdict": state,
        "data-chosen": id === chosen,
        onclick: () => choose(id === chosen ? "" : id),
      },
      h("circle", { r: radius }),
      h("path", { d: SHAPES[state], transform: `scale(${Math.min(1, radius / 15)})` }),
      isRoomy ? fullLabel(name, state, place) : radialLabel(name, place, radius),
    );
  };
  return h(
    "svg.graph",
    {
      viewBox: `${-SIZE / 2} ${top} ${SIZE} ${bottom - top}`,
      role: "img",
      "aria-label": `${count(nodes.length, "node")} and their links, as listed in the tables`,
      "data-crowded": !isRoomy && !chosen,
    },
    h(
      "g",
      links
        .map((link) => arrow(link, places.get(link.id), places.get(link.observer), radius))
        .reverse(),
    ),
    h("g", nodes.map(draw)),
  );
}

function fullLabel(name, state, place) {
  const y = place.y < -1 ? -46 : 40;
  const x = place.x / 8;
  return [h("text.name", { x, y }, name), h("text.state", { x, y: y + 16 }, word(state))];
}

function radialLabel(name, { x, angle }, radius) {
  const isLeft = x < 0;
  return h(
    "text.radial",
    {
      transform: `rotate(${(angle * 180) / Math.PI + (isLeft ? 180 : 0)})`,
      x: (radius + 4) * (isLeft ? -1 : 1),
      y: 3,
      "text-anchor": isLeft ? "end" : "start",
    },
    name,
  );
}

function arrow({ id, observer, status }, from, to, radius) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  // The two directions run side by side.
  const [start, end, side] = [radius * 1.2, length - radius * 1.2, radius / 3.5];
  return h(
    "g.link",
    {
      key: `${id} ${observer}`,
      "data-link": status,
      transform: `translate(${from.x} ${from.y}) rotate(${degrees}) translate(0 ${side})`,
    },
    h("path.shaft", { d: `M${start},0 H${end}` }),
    h("path", { d: `M${end - 6},-3.5 l6,3.5 -6,3.5` }),
    status !== "heard" && h("path", { d: `M${length / 2 - 5},-5 l10,10 m0,-10 l-10,10` }),
  );
}
