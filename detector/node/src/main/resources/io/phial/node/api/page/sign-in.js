// Asks for a token if the node needs one, and shows who is signed in.

import { getJson } from "./api.js";
import { h, patch } from "./dom.js";
import { moment } from "./format.js";
import { isConfidential, recall, remember, setToken, token } from "./token.js";
import { intro, warning } from "./widgets.js";

const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/;
const NOT_A_TOKEN = "This is not a token. A token has three parts, separated by dots.";
const NO_READ_RIGHT = "This token is valid, but it has no read right.";
const UNENCRYPTED =
  "This connection is not encrypted, so others on the network can copy your token. " +
  "Use the node's HTTPS port.";

const describeRefusal = ({ message }) =>
  /expired/.test(message)
    ? "Your token has expired. Sign in with a new one."
    : `The node refused your token: ${message}`;

/** Returns { caller } if the user may read, else { problem }. Throws if the node cannot tell. */
export async function identify() {
  try {
    const caller = await getJson("v1/whoami");
    if (caller.open) setToken(null);
    if (caller.open || caller.read.length) return { caller };
    return { problem: token && NO_READ_RIGHT };
  } catch (error) {
    if (error.status !== 401) throw error;
    return { problem: describeRefusal(error) };
  }
}

/** Shows the form until the node accepts a token. Returns the caller, as /v1/whoami does. */
export async function signIn(parent, firstProblem) {
  let outcome = { problem: firstProblem ?? recall("problem") };
  remember("problem", null);
  document.title = "Sign in · Phial";
  while (!outcome.caller) {
    setToken(null);
    const text = await new Promise((submit) => {
      patch(parent, [form(outcome.problem, submit)]);
      parent.querySelector("input").focus();
    });
    outcome = await tryToken(text.replace(/^\s*Bearer\s|\s/gi, ""));
    parent.querySelector("form").reset();
  }
  return outcome.caller;
}

async function tryToken(text) {
  if (!JWT.test(text)) return { problem: NOT_A_TOKEN };
  setToken(text);
  return identify().catch(({ message }) => ({
    problem: `The node could not check your token (${message}). Try again.`,
  }));
}

function form(problem, submit) {
  const onsubmit = (event) => {
    event.preventDefault();
    submit(event.target.elements.token.value);
  };
  return h(
    "form.card.stack.sign-in",
    { onsubmit },
    intro("Sign in", "This cluster needs a token. The page keeps it for this tab only."),
    warning(!isConfidential(location.origin) && UNENCRYPTED),
    h("label", "Token", h("input", { id: "token", type: "password", autocomplete: "off" })),
    problem && h("p.banner", { role: "alert" }, problem),
    h("button", "Sign in"),
    h("p.muted", "Ask your operator for a token, or create one with the signing key:"),
    h("pre.command", "phial token --key token-key.pem --read '*'"),
  );
}

/** Forgets the token. Loading the page again also drops everything that it has read. */
export function signOut(connection, refusal) {
  setToken(null);
  remember("problem", refusal && describeRefusal(refusal));
  connection.reloadPage();
}

/** Says who is signed in and what they may read. A client certificate cannot sign out. */
export function callerLine({ open, subject, read, expiresAt }, connection) {
  if (open) return [];
  const scope = read.includes("*") ? "all clients" : `only ${read.join(", ")}`;
  return [
    h(
      "p.muted",
      subject ? ["Signed in as ", h("b", h("bdi", subject))] : "Signed in",
      expiresAt && ` until ${moment(expiresAt)}`,
      `. You may read ${scope}. `,
      !isConfidential(location.origin) && h("b", "Your token travels unencrypted."),
    ),
    token && h("button", { onclick: () => signOut(connection) }, "Sign out"),
  ];
}
