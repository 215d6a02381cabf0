// Every request that the page makes goes through this module.


const ANSWER_MS_MAX = 10_000;
/** A test message waits for the receivers. */
const CHANGE_MS_MAX = 20_000;
/** Nodes send a comment every 15 s, so a stream that is silent for longer is broken. */
const STREAM_SILENCE_MS_MAX = 20_000;

/** The node accepts the cookie only with this header, which no other page may send. */
const OWN_PAGE = { "x-phial-page": "1" };

/** Whether the cookie of a sign-in gives this page its rights. Only its own address gets that. */
export const session = { isSignedIn: false };

/** The page never leaves HTTPS. */
export const mayLinkTo = (url) => url.startsWith(location.protocol);
export const mayMoveTo = (url) => mayLinkTo(url) && !session.isSignedIn;

async function request(method, url, signals, ownHeaders, body) {
  const signal = AbortSignal.any(signals.filter(Boolean));
  const isOwn = new URL(url, location.href).origin === location.origin;
  const headers = isOwn ? { ...OWN_PAGE, ...ownHeaders } : {};
  const response = await fetch(url, { method, signal, headers, body, cache: "no-store" });
  if (response.ok) return response;
  const problem = await response.json().catch(() => ({}));
  const error = new Error(problem.detail ?? `${url} answered with status ${response.status}`);
  throw Object.assign(error, { status: response.status, takenBy: problem.takenBy });
}

/** Reads a JSON document. If the server refuses, the error has its `status`. */
export async function getJson(url, signal, timeoutMs = ANSWER_MS_MAX) {
  return (await request("GET", url, [signal, AbortSignal.timeout(timeoutMs)])).json();
}

/** Changes something. Nodes allow browsers to do so only for their own page, so `path` is relative. */
export async function change(method, path, headers, body) {
  return (await request(method, path, [AbortSignal.timeout(CHANGE_MS_MAX)], headers, body)).json();
}

/** Words the failure of a change. */
export const refusalOf = ({ status, message }) =>
  status
    ? `The node refused: ${message}`
    : "The node that served the dashboard does not answer. The change may or may not have been made.";

/**
 * Passes each message of a node's event stream as { event, id, data, retry, comment }, until the
 * stream ends. EventSource hides comments, so it could not tell a quiet node from a frozen one.
 */
export async function readEvents(url, signal, onMessage) {
  const silence = new AbortController();
  const watch = () => setTimeout(() => silence.abort(), STREAM_SILENCE_MS_MAX);
  let timer = watch();
  try {
    const reader = (await request("GET", url, [signal, silence.signal])).body.getReader();
    const decoder = new TextDecoder();
    let rest = "";
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(timer);
      timer = watch();
      const messages = (rest + decoder.decode(chunk.value, { stream: true })).split("\n\n");
      rest = messages.pop();
      for (const text of messages) onMessage(Object.fromEntries(text.split("\n").map(field)));
    }
  } finally {
    clearTimeout(timer);
    silence.abort();
  }
}

function field(line) {
  const colon = line.indexOf(":");
  return [line.slice(0, colon) || "comment", line.slice(colon + 1).trim()];
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Repeats a task while the tab is visible, one run at a time. The task gets an abort signal. */
export class Poller {
  #task;
  #pauseMs;
  #timer;
  #run;
  #isHurried = false;

  constructor(task, pauseMs = () => 1000) {
    this.#task = task;
    this.#pauseMs = pauseMs;
  }

  /** Abandons the current run and starts another. */
  restart(delayMs = 0) {
    this.stop();
    if (!document.hidden) this.#timer = setTimeout(() => this.#poll(), delayMs);
  }

  /** Skips the next pause. */
  hurry() {
    if (this.#run) this.#isHurried = true;
    else this.restart();
  }

  stop() {
    clearTimeout(this.#timer);
    this.#run?.abort();
    this.#run = null;
  }

  async #poll() {
    const { signal } = (this.#run = new AbortController());
    this.#isHurried = false;
    await this.#task(signal).catch(reportError);
    if (!signal.aborted) this.restart(this.#isHurried ? 100 : this.#pauseMs());
  }
}
