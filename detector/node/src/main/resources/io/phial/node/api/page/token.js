// Keeps the user's token for this tab, and decides where it may travel.

/** Returns what this tab has stored, or null. */
export function recall(name) {
  try {
    return sessionStorage.getItem(`phial.${name}`);
  } catch {
    return null;
  }
}

/** Stores a value for this tab. Null removes it. */
export function remember(name, value) {
  try {
    if (value) sessionStorage.setItem(`phial.${name}`, value);
    else sessionStorage.removeItem(`phial.${name}`);
  } catch {
    // The browser blocks storage, so the user signs in again after a reload.
  }
}

export let token = recall("token");

export function setToken(value) {
  token = value;
  remember("token", value);
}

/** Whether requests to this address are encrypted or stay on this machine. */
export const isConfidential = (url) =>
  /^https:|^http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/.test(url);

/** The page never leaves HTTPS, and a token never leaves a tunnel for the open network. */
export const mayMoveTo = (url) =>
  url.startsWith(location.protocol) &&
  (!token || isConfidential(url) || !isConfidential(location.origin));
