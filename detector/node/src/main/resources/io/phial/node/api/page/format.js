// Numbers, times and addresses as the page shows them.

const NONE = "–";
const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SMALL = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const DAY = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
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

/** The local time, with the day unless it is today. */
export function moment(ms) {
  const isToday = new Date(ms).toDateString() === new Date().toDateString();
  return isToday ? clock(ms) : `${DAY.format(ms)} ${clock(ms)}`;
}

/** Appends the parameters that have a value. */
export function withQuery(path, parameters) {
  const pairs = Object.entries(parameters)
    .filter(([, value]) => value)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  return pairs.length ? `${path}?${pairs.join("&")}` : path;
}

/** Rewords the parts of a node's reason that make no sense without context. */
export const nodeReason = (reason) =>
  reason
    .replace(/^this node$/, "reports itself as running")
    .replace(/ with incarnation \d+/, "")
    .replace(/replaced by one\b/, "replaced by a new one");
