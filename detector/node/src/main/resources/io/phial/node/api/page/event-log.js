export const EVENTS_MAX = 5000;
const OBSERVATIONS_MAX = 500;
/** Two nodes report the same change at most this far apart. */
const SAME_CHANGE_MS = 10_000;

/** The newest events without duplicates, oldest first. A gap is an event of the kind "gap". */
export class EventLog {
  events = [];
  /** How many verdicts were ever added. */
  added = 0;
  #keys = new Set();
  #observations = [];
  #gaps = 0;

  /** Adds an event that came over the given stream. Returns false for a duplicate. */
  add(event, stream) {
    event.key = `${event.judge} ${event.life} ${event.number}`;
    if (this.#keys.has(event.key) || this.#wasObserved(event, stream)) return false;
    this.#keys.add(event.key);
    this.#insert(event);
    this.added++;
    return true;
  }

  /** Marks lost events. Their number is null if unknown. */
  addGap(missed) {
    const at = this.events.at(-1)?.at ?? 0;
    this.#insert({ kind: "gap", key: `gap ${this.#gaps++}`, at, missed });
  }

  #insert(event) {
    this.events.splice(this.events.findLastIndex(({ at }) => at <= event.at) + 1, 0, event);
    if (this.events.length > EVENTS_MAX) this.#keys.delete(this.events.shift().key);
  }

  // Each node reports changes of nodes, and repairs after a partition, under its own key. One
  // stream never repeats them, so an earlier report cancels at most one event of a later stream.
  #wasObserved(event, stream) {
    if (event.kind !== "node" && event.number >= 0) return false;
    const earlier = this.#observations.filter(
      ({ kind, id }) => kind === event.kind && id === event.id,
    );
    const standing = event.kind === "node" && earlier.findLast(({ at }) => at <= event.at);
    const twin = earlier.find(
      (other) =>
        other.stream !== stream &&
        other.to === event.to &&
        other.incarnation === event.incarnation &&
        (other === standing || Math.abs(other.at - event.at) < SAME_CHANGE_MS),
    );
    if (twin) twin.stream = stream;
    else this.#observations.push({ ...event, stream });
    if (this.#observations.length > OBSERVATIONS_MAX) this.#observations.shift();
    return Boolean(twin);
  }
}
