// Draws conclusions from a summary.

import { count, nodeReason, number } from "./format.js";

/** A summary lists no more unmet expectations than this. */
const UNMET_MAX = 100;

export const isGone = ({ state }) => state === "DEAD" || state === "LEFT";
export const clientTotal = ({ clients }) => Object.values(clients).reduce((a, b) => a + b, 0);

/** Who observes whom. A link's status is "heard", "one-way" or "silent". */
export function linksOf({ nodes }) {
  const running = new Map(nodes.filter((node) => !isGone(node)).map((node) => [node.id, node]));
  const statusOf = (observer, peer) => {
    if (peer.heard) return "heard";
    const back = running.get(peer.id).peers.find(({ id }) => id === observer.id);
    return back?.observed && back.heard ? "one-way" : "silent";
  };
  return [...running.values()].flatMap((node) =>
    node.peers
      .filter((peer) => running.has(peer.id) && (peer.observed || !peer.heard))
      .map((peer) => ({ ...peer, observer: node.id, status: statusOf(node, peer) })),
  );
}

/** What is wrong with the nodes, worst first, as { verdict, title, detail }. */
export function findingsOf(summary) {
  const findings = [];
  const add = (title, detail, verdict = "SUSPECT") => findings.push({ title, detail, verdict });
  for (const { id, state, reason, answered, impaired, problems } of summary.nodes) {
    if (state === "LEFT") continue;
    if (state === "DEAD") add(`Node ${id} is dead`, nodeReason(reason), state);
    else if (state !== "ALIVE") add(`Node ${id} is ${state.toLowerCase()}`, reason);
    else if (!answered)
      add(`Node ${id} did not report`, "Its clients are missing from the counts.");
    if (impaired) add(`Node ${id} is impaired`, impaired);
    const what = problems.length > 1 ? count(problems.length, "problem") : "a problem";
    if (problems.length) add(`Node ${id} reports ${what}`, problems.join("\n"));
  }
  const alive = new Set(summary.nodes.filter(({ state }) => state === "ALIVE").map(({ id }) => id));
  for (const { observer, id, status } of linksOf(summary)) {
    const advice = `Check firewalls and routes from ${id} to the gossip port of ${observer}.`;
    if (status === "one-way") {
      add(
        `One-way link between ${id} and ${observer}`,
        `${id} gets heartbeats from ${observer}, but ${observer} gets none from ${id}. ${advice}`,
      );
    } else if (status === "silent" && alive.has(id)) {
      add(`Node ${observer} gets no heartbeats from ${id}`, advice);
    }
  }
  return findings.sort((a, b) => (b.verdict === "DEAD") - (a.verdict === "DEAD"));
}

/** The expectations that are not met, each with a `score` such as "1 of 2 live" and a `title`. */
export function unmetOf({ unmet }) {
  return (unmet ?? []).map(({ id, min, live, management }) => {
    const score = `${number(live)} of ${number(min || 1)}`;
    const title = min ? `Group ${id} has ${score} live members` : `Client ${id} is missing`;
    if (management?.fault) return { id, score: "Failing", title: `${id}: ${management.fault}` };
    if (!min && live) return { id, score: "Keeps failing", title: `Client ${id} keeps failing` };
    return { id, score: `${score} live`, title };
  });
}

/** Says in one line whether all is well. */
export function headlineOf(summary) {
  const { ALIVE, SUSPECT, DEAD, UNKNOWN } = summary.clients;
  const are = (amount, state, noun = "client") =>
    `${count(amount, noun)} ${amount === 1 ? "is" : "are"} ${state}.`;
  const alerts = (summary.alerts ?? []).filter(({ closesAt }) => !closesAt);
  if (alerts.length) {
    const muted = alerts.filter(({ mutedUntil }) => mutedUntil).length;
    const isUrgent = alerts.some(({ mutedUntil, warning }) => !mutedUntil && !warning);
    const text = are(alerts.length, muted ? `open, ${number(muted)} muted` : "open", "alert");
    return { verdict: isUrgent ? "DEAD" : "SUSPECT", text };
  }
  const [worst] = findingsOf(summary);
  const dead = summary.nodes.filter(({ state }) => state === "DEAD").length;
  // An incomplete count may lack just the clients that would meet them.
  const unmet = summary.partial ? [] : unmetOf(summary);
  const many = `${unmet.length}${unmet.length < UNMET_MAX ? "" : " or more"} expectations`;
  const restarting = summary.restarting ?? [];
  const troubles = [
    dead > 1 ? `${dead} nodes are dead.` : worst && `${worst.title}.`,
    unmet.length > 1 ? `${many} are not met.` : unmet[0]?.title.concat("."),
    DEAD && are(DEAD, "dead"),
    SUSPECT && are(SUSPECT, "suspect"),
    restarting.length > 1
      ? "Several clients keep restarting."
      : restarting[0] && `Client ${restarting[0]} keeps restarting.`,
  ].filter(Boolean);
  if (troubles.length)
    return { verdict: DEAD || dead || unmet.length ? "DEAD" : "SUSPECT", text: troubles.join(" ") };
  if (summary.alerts?.length)
    return { verdict: "SUSPECT", text: are(summary.alerts.length, "about to close", "alert") };
  if (UNKNOWN) return { verdict: "UNKNOWN", text: are(UNKNOWN, "yet to send a heartbeat") };
  if (summary.partial || summary.areAlertsPartial)
    return { verdict: "UNKNOWN", text: "The counts are not complete yet." };
  return {
    verdict: "ALIVE",
    text: ALIVE ? `All is well. ${are(ALIVE, "alive")}` : "Ready and waiting for clients.",
  };
}
