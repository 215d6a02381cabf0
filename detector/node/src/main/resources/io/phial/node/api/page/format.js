// Numbers, times and addresses as the page shows them.

const NONE = "–";
const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SMALL = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const DAY = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const DATE = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });
const UNITS = [
  [86_400_000, "d"],
  [3_600_000, "h"],
  [60_000, "m"],
  [1000, "s"],
];

export const number = (value) =>
  value == null ? NONE : (value < 10 ? SMALL : WHOLE).format(value);
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
export const percent = (share) => `${number(share * 100)}%`;
export const phi = (value) => (value == null ? NONE : value > 99 ? "> 99" : value.toFixed(1));
export const word = (state) => state[0] + state.slice(1).toLowerCase();
export const clock = (ms) => CLOCK.format(ms);

export function duration(ms) {
  if (ms == null || ms < 0) return NONE;
  const [size, unit] = UNITS.find(([size]) => ms >= size) ?? [1, "ms"];
  return `${number(ms / size)}${unit}`;
}

/** A length of time in its two largest units, as in "1h 5m". It rounds as the chat does. */
export function span(exactMs) {
  const step = exactMs >= 86_400_000 ? 3_600_000 : exactMs >= 3_600_000 ? 60_000 : 1000;
  const ms = Math.round(exactMs / step) * step;
  const index = UNITS.findIndex(([size]) => ms >= size);
  if (index < 0) return "under 1s";
  const [[size, unit], [smaller, smallerUnit] = [Infinity]] = UNITS.slice(index);
  const rest = Math.floor((ms % size) / smaller);
  return `${Math.floor(ms / size)}${unit}${rest ? ` ${rest}${smallerUnit}` : ""}`;
}

/** The length of an incident, and how much of it was down if that is not all of it. */
export function incidentLength(ms, { downMs, outages, unknownMs }) {
  if (downMs === 0) return `${span(ms)} (unknown for ${span(unknownMs)})`;
  if (downMs == null || (outages <= 1 && span(ms) === span(downMs))) return span(ms);
  const several = outages > 1 ? ` in ${outages} outages` : "";
  const unknown = unknownMs >= 1000 ? `, unknown for ${span(unknownMs)}` : "";
  return `${span(ms)} (down for ${span(downMs)}${several}${unknown})`;
}

/** The local time, with the day unless it is today, and with the year unless it is this one. */
export function moment(ms) {
  const [then, now] = [new Date(ms), new Date()];
  if (then.toDateString() === now.toDateString()) return clock(ms);
  return `${(then.getFullYear() === now.getFullYear() ? DAY : DATE).format(ms)} ${clock(ms)}`;
}

/** Rounds down, so that an outage never shows as 100%. */
export const availability = (share) =>
  share == null ? NONE : `${Math.floor(share * 10_000 + 1e-9) / 100}%`;

/** Leaves out the figures of phi, which a client's own view has. */
export const plainReason = (reason) =>
  reason.replace(/: \d+ (heart)?beats? missed, (earlier )?loss [\d.]+ %, phi [\d.]+/, "");

/** An author without the ids of the account and the token, and without the address. */
export const authorName = (author) =>
  author.replace(/ \(token .*|:\d+$/, "").replace(/ \([\da-f-]{36}\)/, "");

/** Appends the parameters that have a value. An array repeats its parameter. */
export function withQuery(path, parameters) {
  const pairs = Object.entries(parameters)
    .filter(([, value]) => value)
    .flatMap(([name, values]) => [values].flat().map((one) => `${name}=${encodeURIComponent(one)}`));
  return pairs.length ? `${path}?${pairs.join("&")}` : path;
}

/** Rewords the parts of a node's reason that make no sense without context. */
export const nodeReason = (reason) =>
  reason
    .replace(/^this node$/, "reports itself as running")
    .replace(/ with incarnation \d+/, "")
    .replace(/replaced by one\b/, "replaced by a new one");
