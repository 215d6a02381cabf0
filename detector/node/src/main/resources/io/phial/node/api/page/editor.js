// @ts-check
import { change, Poller, refusalOf } from "./api.js";
import { jobLine } from "./crontab.js";
import { ask } from "./dialog.js";
import { h, reveal } from "./dom.js";
import { describe, editLink, forget, linkTo, lookUp, pathOf, setWarning } from "./expectation.js";
import { withQuery } from "./format.js";
import { changesOf, fieldsOf, FORMS } from "./forms.js";
import { card, empty, intro, warning } from "./widgets.js";

/**
 * @typedef {import("./expectation.js").Expectation} Expectation
 * @typedef {Expectation & {
 *   pingPath?: string, pingUrl?: string, firstResult?: { outcome: string, cause: string }
 * }} Saved the API's ExpectReply
 * @typedef {{ status: number | undefined, message: string, takenBy?: { kind: string, id: string } }} Failure
 */

/** Adds or changes an expectation, and then shows what came of it. */
export class Editor {
  title = "Setup";
  /** Neither a form nor a ping URL must be lost to a reload. */
  isPaused = true;
  poller = new Poller(
    (/** @type {AbortSignal} */ signal) => this.#load(signal),
    () => 5000,
  );
  /** @type {{ expectation?: Expectation, partial: boolean } | undefined} */
  #found;
  #loadError = "";
  /** @type {Failure | undefined} */
  #failure;
  #isBusy = false;
  /** @type {Saved | undefined} */
  #saved;

  /**
   * @param {import("./expectation.js").Page} page
   * @param {{ add?: string, edit?: string, name?: string }} query `add` is a kind, and `edit` an id
   */
  constructor(page, { add = "", edit = "", name }) {
    this.page = page;
    this.add = add;
    this.edit = edit;
    this.name = name;
  }

  /** @param {AbortSignal} signal */
  async #load(signal) {
    if (!this.edit || this.#saved) return;
    try {
      this.#found = await lookUp(this.page.connection, this.edit, signal);
    } catch (error) {
      if (!signal.aborted) this.#loadError = `Cannot read ${this.edit}: ${/** @type {Error} */ (error).message}`;
    }
    this.page.redraw();
  }

  render() {
    if (this.#saved) return this.#saved.pingPath ? pingUrl(this.#saved) : this.#firstResult(this.#saved);
    if (!this.edit) return [Object.hasOwn(FORMS, this.add) ? this.#form(this.add) : empty("There is no such form.")];
    if (!this.#found) return [warning(this.#loadError) || empty("Loading…")];
    const { expectation, partial } = this.#found;
    if (expectation && editLink(this.page, expectation)?.tag === "a") return [this.#form(expectation.kind, expectation)];
    if (expectation) return [empty(`You cannot change ${this.edit} here.`)];
    if (!this.page.rights.mayRead(`${this.edit}/`)) return [empty(`You lack the right to read ${this.edit}.`)];
    return [empty(partial ? `This node does not know of ${this.edit} yet.` : `${this.edit} is not expected.`)];
  }

  /**
   * @param {string} kind
   * @param {Expectation} [before]
   */
  #form(kind, before) {
    const { noun, about } = FORMS[/** @type {keyof typeof FORMS} */ (kind)];
    /** @param {SubmitEvent & { target: HTMLFormElement }} event */
    const onsubmit = (event) => {
      event.preventDefault();
      const { id, options, secrets } = changesOf(event.target, before);
      const action = event.submitter?.dataset.action;
      this.#run(() => (before ? this.#change(before, options, secrets, action) : this.#create(id, options, secrets)));
    };
    /** @param {Expectation} expectation */
    const forgetIt = async ({ id }) => {
      if (await forget(this.page, id)) location.hash = "#/setup";
    };
    return h(
      "form.card.stack.form",
      { onsubmit },
      intro(`${before ? "Change the" : "Add a"} ${noun}`, about),
      before && warning(setWarning(before)),
      h("div.stack", fieldsOf(kind, before, this.name)),
      this.#failure && failureText(this.#failure),
      h(
        "div.toolbar",
        h("button.primary", { "aria-disabled": this.#isBusy }, this.#isBusy ? "One moment…" : "Save"),
        before?.schedule && h("button", { "data-action": "new-url" }, "Replace the ping URL…"),
        before?.probe?.secrets && h("button", { "data-action": "drop-secrets" }, "Remove the secrets…"),
        before && h("button", { type: "button", onclick: () => this.#run(() => forgetIt(before)) }, "Forget…"),
      ),
    );
  }

  /** @param {() => Promise<void>} task */
  async #run(task) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#failure = undefined;
    this.page.redraw();
    await task().catch((failure) => (this.#failure = failure));
    this.#isBusy = false;
    this.page.redraw();
    reveal("form [role=alert]");
  }

  /**
   * @param {string} id
   * @param {Record<string, string>} options
   * @param {string} [secrets]
   */
  async #create(id, options, secrets) {
    try {
      await this.#send("PUT", id, { ...options, replace: "false" }, secrets);
    } catch (error) {
      const { takenBy, message } = /** @type {Failure} */ (error);
      if (takenBy?.kind !== "client") throw error;
      if (await ask(`Take over ${id}?`, [`${message}.`], "Take it over")) {
        await this.#send("PUT", id, { ...options, replace: "true" }, secrets);
      }
    }
  }

  /**
   * Every button saves what was typed, so that none drops it.
   * @param {Expectation} before
   * @param {Record<string, string>} options those that were changed
   * @param {string} [secrets]
   * @param {string} [action] of the button, unless that is Save
   */
  async #change(before, options, secrets, action) {
    const { id, probe } = before;
    const alsoSaved = Object.keys(options).length > 0 && "Your other changes are saved too.";
    /** @type {Parameters<typeof ask> | undefined} */
    let question;
    if (action === "new-url") {
      const loss = "The present URL stops working at once. The job counts as missing until you give it the new one.";
      question = [`Replace the ping URL of ${id}?`, [loss, alsoSaved], "Replace it"];
      options["new-url"] = "true";
    } else if (action === "drop-secrets") {
      const loss = "The probe then sends no user and no secret header. Nobody can bring them back.";
      question = [`Remove the secrets of ${id}?`, [loss, alsoSaved], "Remove them"];
      secrets = "";
    } else if (probe?.secrets && secrets) {
      const loss = "What you typed replaces the stored user and all stored headers.";
      question = [`Replace all secrets of ${id}?`, [loss], "Replace them"];
    } else if (probe?.secrets && options.url && originOf(options.url) !== originOf(probe.url)) {
      const loss = `They were given for ${originOf(probe.url)}, and go to no other server. To send secrets to the new address, cancel and type them again.`;
      question = [`Remove the secrets of ${id}?`, [loss], "Remove them"];
    }
    if (!question || (await ask(...question))) await this.#send("PATCH", id, options, secrets);
  }

  /**
   * @param {string} method
   * @param {string} id
   * @param {Record<string, string>} options
   * @param {string} [secrets]
   */
  async #send(method, id, options, secrets) {
    const query = new URLSearchParams({ ...options, "first-call": "true" });
    if (secrets !== undefined) query.set("with-secrets", "true");
    /** @type {Saved} */
    const saved = await change(method, `${pathOf(id)}?${query}`, {}, secrets);
    this.page.past.refresh();
    if (saved.pingPath || saved.probe) {
      this.#saved = saved;
      this.page.showFromTop();
    } else {
      location.hash = linkTo(saved).attributes.href;
    }
  }

  /** @param {Saved} saved */
  #firstResult(saved) {
    const { outcome, cause } = saved.firstResult ?? {};
    const failure = outcome === "NOT_MADE" ? "could not be made" : "failed";
    const problem = outcome ? `The first call ${failure}: ${cause}` : "The first call has not ended yet.";
    // The address is that of the form already, so the link by itself may open nothing.
    const onclick = () => {
      this.#saved = this.#found = undefined;
      this.poller.restart();
    };
    const href = withQuery("#/setup", { edit: saved.id });
    return [
      intro(["Probing ", h("span.id", saved.id)], describe(saved)),
      outcome === "PASSED"
        ? h("p", { role: "status", "data-first-result": "" }, "The first call passed.")
        : h("p.banner.reason", { role: "alert", "data-first-result": "" }, problem),
      h("div.toolbar", doneLink(saved), outcome !== "PASSED" && h("a.button", { href, onclick }, "Change")),
    ];
  }
}

/** @param {string} url */
const originOf = (url) => (URL.canParse(url) ? new URL(url).origin : url);

/** @param {Saved} saved */
const doneLink = (saved) => h("a.button.primary", linkTo(saved).attributes, "Done");

/** @param {Failure} failure */
function failureText(failure) {
  const { takenBy, message } = failure;
  const link = h("a", { href: withQuery("#/setup", { edit: takenBy?.id }) }, "change it");
  const text = takenBy ? [`${message}. Choose another name, or `, link, "."] : refusalOf(failure);
  return h("p.banner.reason", { role: "alert" }, text);
}

/**
 * Lets a long URL wrap after its slashes, and adds nothing to what is copied.
 * @param {string} text
 */
const breakable = (text) => text.split(/(?<=\/)/).flatMap((part) => [part, h("wbr")]);

/** @param {Saved} saved */
function pingUrl(saved) {
  const url = saved.pingUrl ?? new URL(`.${saved.pingPath}`, location.href).href;
  const cron = saved.schedule?.cron;
  return [
    intro(["The ping URL of ", h("span.id", saved.id)], "It is a secret, and is shown only now."),
    h("pre.command", { "data-ping-url": "" }, ...breakable(url)),
    card(
      {
        title: cron ? "Paste this line into your crontab" : "Run the job with this line",
        about:
          "Put your job in place of YOUR_COMMAND. The line reports its start, its exit code and the end of its output. " +
          "In a crontab, write each % of your job as \\%.",
        action: null,
      },
      h("pre.command", { "data-ping-line": "" }, ...breakable(jobLine(url, cron))),
    ),
    h("p", doneLink(saved)),
  ];
}
