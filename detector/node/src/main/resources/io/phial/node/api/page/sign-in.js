// Signs in if the node asks for that, and shows who is signed in.
import { change, getJson, refusalOf, session, sleep } from "./api.js";
import { h, patch } from "./dom.js";
import { authorName, moment } from "./format.js";
import { intro, warning } from "./widgets.js";

const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/;
const BUSY_TRIES = 5;
const NOT_A_TOKEN = "This is not a token. A token has three parts, separated by dots.";
const NO_COOKIE = "The node accepted your token, but this browser does not keep its cookie.";
const UNENCRYPTED =
  "This connection is not encrypted, so others on the network can copy your token. " +
  "Use the node's HTTPS port.";

/** Whether requests of this page are encrypted or stay on this machine. */
const isConfidential = /^https:|^http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/.test(
  location.origin,
);

/** Returns { caller } if the user may read, else { problem }. Throws if the node does not answer. */
export async function identify(tries = BUSY_TRIES) {
  try {
    const caller = await getJson("v1/whoami");
    session.isSignedIn = caller.signedIn;
    return caller.open || caller.read.length ? { caller } : {};
  } catch (error) {
    if (error.status !== 401 && error.status !== 503) throw error;
    if (error.status === 503 && tries > 1) return sleep(1000).then(() => identify(tries - 1));
    return { problem: `Sign in again: ${error.message}.` };
  }
}

/** Shows the form until the node accepts a token. Returns the caller, as /v1/whoami does. */
export async function signIn(parent, firstProblem, providerUrl) {
  let outcome = { problem: firstProblem };
  document.title = "Sign in · Phial";
  while (!outcome.caller) {
    const text = await new Promise((submit) => {
      patch(parent, [form(outcome.problem, providerUrl, submit)]);
      parent.querySelector("a.button, input").focus();
    });
    outcome = await tryToken(text.replace(/^\s*Bearer\s|\s/gi, ""));
    parent.querySelector("form").reset();
  }
  return outcome.caller;
}

async function tryToken(token) {
  if (!JWT.test(token)) return { problem: NOT_A_TOKEN };
  try {
    await change("POST", "sign-in", { authorization: `Bearer ${token}` });
    return { problem: NO_COOKIE, ...(await identify()) };
  } catch ({ status, message }) {
    const what = status === 401 ? "refused" : "could not check";
    return { problem: `The node ${what} your token: ${message}` };
  }
}

/** Carries the view that a chat has linked to across the visit to the provider. */
function savedView(hash) {
  try {
    const before = sessionStorage.getItem("phial.view");
    if (hash) sessionStorage.setItem("phial.view", hash);
    else sessionStorage.removeItem("phial.view");
    return before;
  } catch {
    // The browser blocks storage, so the page opens with the overview.
    return null;
  }
}

export function returnToSavedView() {
  const hash = savedView(null);
  if (hash && !location.hash) history.replaceState(null, "", hash);
}

function form(problem, providerUrl, submit) {
  const onsubmit = (event) => {
    event.preventDefault();
    submit(event.target.elements.token.value);
  };
  const provider = { href: providerUrl, onclick: () => void savedView(location.hash) };
  return h(
    "form.card.stack.sign-in",
    { onsubmit },
    intro("Sign in", "You stay signed in on this browser until you sign out."),
    warning(!isConfidential && UNENCRYPTED),
    providerUrl && h("a.button.primary", provider, "Sign in with your organisation"),
    h("label", "Token", h("input", { id: "token", type: "password", autocomplete: "off" })),
    problem && h("p.banner", { role: "alert" }, problem),
    h(providerUrl ? "button" : "button.primary", "Sign in with the token"),
    h("p.muted", "Ask your operator for a token, or create one with the signing key:"),
    h("pre.command", "phial token --key token-key.pem --read '*' --ttl 30d"),
  );
}

/** Loading the page again also drops everything that it has read. */
function signOut() {
  change("DELETE", "sign-in").then(
    () => location.reload(),
    (error) => alert(`You may still be signed in. ${refusalOf(error)}`),
  );
}

/** Says who is signed in and what they may read. A client certificate cannot sign out. */
export function callerLine({ open, subject, read, expiresAt, signedIn }, hasProvider) {
  if (open) return [];
  const scope = read.includes("*") ? "all clients" : `only ${read.join(", ")}`;
  return [
    h(
      "p.muted",
      subject ? ["Signed in as ", h("b", h("bdi", authorName(subject)))] : "Signed in",
      // The node renews a provider's token.
      expiresAt && !hasProvider && ` until ${moment(expiresAt)}`,
      `. You may read ${scope}. `,
      !isConfidential && h("b", "Your sign-in travels unencrypted."),
    ),
    signedIn && h("button", { onclick: signOut }, "Sign out"),
  ];
}
