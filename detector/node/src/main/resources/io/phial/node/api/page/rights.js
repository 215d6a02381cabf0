// @ts-check
// What the user may see and change, by the rules of the node's Rights. The node enforces them.

/**
 * Whether a prefix selects an id. "shop/web" selects itself and "shop/web/0", but not "shop/webhooks".
 * @param {string} id
 * @param {string} prefix
 */
export function hasPrefix(id, prefix) {
  if (prefix.endsWith("*")) return id.startsWith(prefix.slice(0, -1));
  return id === prefix || id.startsWith(prefix && groupPrefix(prefix));
}

/**
 * The prefix of a group's members. A right or a mute must cover it.
 * @param {string} group
 */
export const groupPrefix = (group) => (/[-/_.:]$/.test(group) ? group : `${group}/`);

export class Rights {
  #read;
  #expect;

  /** @param {{ read?: string[], expect?: string[], probe?: boolean }} caller as /v1/whoami has it */
  constructor({ read = ["*"], expect = [], probe = false }) {
    this.#read = read;
    this.#expect = expect;
    this.mayReadAll = read.includes("*");
    this.mayExpectSome = expect.length > 0;
    this.mayProbe = probe;
  }

  /** @param {string} id */
  mayRead(id) {
    return this.#read.some((own) => hasPrefix(id, own));
  }

  /** @param {string} prefix */
  mayReadSome(prefix) {
    return this.mayRead(prefix) || this.#read.some((own) => hasPrefix(own.replace(/\*$/, ""), prefix));
  }

  /** @param {string} id a client's id, or a prefix */
  mayExpect(id) {
    // No id contains this character, so only a right for all that a star stands for covers it.
    return this.#expect.some((own) => hasPrefix(id.replace(/\*$/, "\0"), own));
  }
}
