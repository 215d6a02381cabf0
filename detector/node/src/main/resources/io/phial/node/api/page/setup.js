import { change, Poller, refusalOf } from "./api.js";
import { h } from "./dom.js";
import { count, withQuery } from "./format.js";
import { fieldsOf, FORMS, queryOf } from "./forms.js";
import {
  addButtons,
  button,
  card,
  clientLink,
  empty,
  groupLink,
  intro,
  searchBox,
  table,
  verdict,
  warning,
} from "./widgets.js";

const ROWS = 200;

const pathOf = (id) => `v1/expectations/${encodeURIComponent(id)}`;
const linkTo = ({ kind, id }) => (kind === "group" ? groupLink(id) : clientLink(id));

/** Says what an expectation asks for. */
export function describe({ min, schedule, probe }) {
  if (probe) return `Calls ${probe.url} every ${probe.interval}`;
  if (schedule?.cron) return `Runs at ${schedule.cron} (${schedule.tz})`;
  if (schedule) return schedule.interval ? `Runs every ${schedule.interval}` : "Runs once";
  return min ? `Needs ${count(min, "live client")}` : "Must send heartbeats";
}

/** A link to an expectation's form, if the user may use it. */
export function editLink({ mayChange }, expectation) {
  if (expectation?.source === "settings") return h("span.muted", "Set in the settings");
  if (expectation?.management) return h("span.muted", "Set by annotations");
  const href = withQuery("#/setup", { edit: expectation?.id });
  return expectation && mayChange && h("a.button", { href }, "Change");
}

/** Lets a long URL wrap after its slashes, and adds nothing to what is copied. */
function breakable(text) {
  return text.split(/(?<=\/)/).flatMap((part) => [part, h("wbr")]);
}

/** Lists the expectations, or adds or changes one. */
export class Setup {
  title = "Setup";
  poller = new Poller(
    (signal) => this.#load(signal),
    () => 5000,
  );
  #answer;
  #loadError;
  #error;
  #isBusy = false;
  #isConfirming = false;
  /** The answer to a change that has created a ping URL. It is shown only once. */
  #created;
  /** The answer to a change of a probe whose first call has ended. */
  #called;
  #testResults;

  constructor(page, { add, edit, name, search = "" }) {
    Object.assign(this, { page, edit, name, search, add: Object.hasOwn(FORMS, add) ? add : null });
  }

  /** A form must not be lost to a reload. */
  get isPaused() {
    return Boolean(this.add || this.edit);
  }

  async #load(signal) {
    if (this.add) return;
    const query = this.edit
      ? { prefix: this.edit, limit: 1 }
      : { prefix: this.search && `${this.search}*`, limit: ROWS + 1 };
    try {
      this.#answer = await this.page.connection.get(withQuery("/v1/expectations", query), signal);
      this.#loadError = null;
    } catch ({ message }) {
      if (!signal.aborted) this.#loadError = `Cannot list the expectations: ${message}`;
    }
    this.page.redraw();
  }

  async #change(method, path, onDone, body) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#error = null;
    this.page.redraw();
    try {
      const answer = await change(method, path, {}, body);
      this.page.past.refresh();
      onDone(answer);
    } catch (error) {
      this.#error = refusalOf(error);
    }
    this.#isBusy = false;
    this.page.redraw();
  }

  render() {
    if (this.#created) return this.#pingUrl(this.#created);
    if (this.#called) return this.#firstResult(this.#called);
    if (this.add) return [this.#form(this.add)];
    if (!this.#answer) return [warning(this.#loadError) || empty("Loading…")];
    if (!this.edit) return this.#list(this.#answer);
    const before = this.#answer.expectations.find(({ id }) => id === this.edit);
    return [before ? this.#form(before.kind, before) : empty(`${this.edit} is not expected.`)];
  }

  #list({ expectations, partial }) {
    const onSearch = (search) => {
      this.search = search;
      this.page.setQuery({ search });
      this.poller.restart(250);
    };
    const row = (one) => ({
      key: one.id,
      "data-expectation": one.id,
      cells: [
        linkTo(one),
        one.met ? verdict("ALIVE", "Met") : verdict("SUSPECT", "Not met"),
        h("span.reason", describe(one)),
        editLink(this.page, one),
      ],
    });
    const amount = Math.min(ROWS, expectations.length);
    return [
      intro("Setup", "What Phial expects to be there. Clients that send heartbeats need no entry."),
      addButtons(this.page),
      warning(this.#loadError),
      card(
        {
          title: `${amount < expectations.length ? "The first " : ""}${count(amount, "expectation")}`,
          action: searchBox("search", "Start of a name", this.search, onSearch),
          about: partial && "The list or its counts may be incomplete.",
        },
        amount > 0 &&
          h(
            "div.cards",
            table("Expectations", ["Name", "State", "What", "Action"], expectations.slice(0, ROWS).map(row)),
          ),
      ),
      this.page.mayChange && this.#testCard(),
    ];
  }

  #testCard() {
    const send = () =>
      this.#change("POST", "v1/admin/test-alert", ({ receivers }) => (this.#testResults = receivers));
    const result = ({ name, accepted, answer }) =>
      h("p", verdict(accepted ? "ALIVE" : "DEAD", name), accepted ? " accepted it." : ` failed: ${answer}`);
    return card(
      {
        title: "Receivers",
        action: button("Send a test alert", !this.#isBusy, send),
        about: "The chats that hear of alerts. The setting alerts.receivers lists them.",
      },
      h(
        "div",
        { role: "status" },
        warning(this.#error),
        warning(this.#testResults?.length === 0 && "Nobody got it: there is no receiver that you may test."),
        this.#testResults?.map(result),
      ),
    );
  }

  #form(kind, before) {
    const { noun, about } = FORMS[kind];
    const onSaved = (answer) => {
      if (answer.pingPath) this.#created = answer;
      else if (answer.firstResult) this.#called = answer;
      else location.hash = linkTo({ kind, id: answer.id }).attributes.href;
    };
    const onsubmit = async (event) => {
      event.preventDefault();
      const { id, query, body } = queryOf(event.target, before);
      if (!before && (await this.#isTaken(id))) return;
      this.#change("PUT", `${pathOf(id)}?${query}`, onSaved, body);
    };
    const action = (label, onclick) => h("button", { type: "button", onclick }, label);
    const forget = () => {
      if (this.#isConfirming) this.#change("DELETE", pathOf(before.id), () => (location.hash = "#/setup"));
      this.#isConfirming = true;
      this.page.redraw();
    };
    const renew = () => this.#change("PUT", `${pathOf(before.id)}?new-url=true`, onSaved);
    const dropSecrets = () => this.#change("PUT", `${pathOf(before.id)}?with-secrets=true&first-call=true`, onSaved);
    return h(
      "form.card.stack.form",
      { onsubmit },
      intro(`${before ? "Change the" : "Add a"} ${noun}`, about),
      fieldsOf(kind, before, this.name),
      this.#error && h("p.banner", { role: "alert" }, this.#error),
      h(
        "div.toolbar",
        h("button.primary", { "aria-disabled": this.#isBusy }, "Save"),
        before?.schedule && action("Replace the ping URL", renew),
        before?.probe?.secrets && action("Remove the secrets", dropSecrets),
        before && action(this.#isConfirming ? `Really forget ${before.id}?` : "Forget", forget),
      ),
    );
  }

  /** Adding must not silently replace what a colleague has set up under that name. */
  async #isTaken(id) {
    const path = withQuery("/v1/expectations", { prefix: id, limit: 1 });
    const { expectations } = await this.page.connection.get(path).catch(() => ({}));
    const isTaken = expectations?.[0]?.id === id;
    this.#error = isTaken && `${id} is expected already. Choose another name, or change it under Setup.`;
    this.page.redraw();
    return isTaken;
  }

  #firstResult({ id, probe, firstResult: { outcome, cause } }) {
    const failure = outcome === "NOT_MADE" ? "could not be made" : "failed";
    return [
      intro(["Probing ", h("span.id", id)], describe({ probe })),
      outcome === "PASSED"
        ? h("p", { role: "status", "data-first-result": "" }, "The first call passed.")
        : h("p.banner", { role: "alert", "data-first-result": "" }, `The first call ${failure}: ${cause}`),
      h("p", h("a.button.primary", linkTo({ id }).attributes, "Done")),
    ];
  }

  #pingUrl({ id, pingUrl, pingPath, schedule }) {
    const url = pingUrl ?? new URL(`.${pingPath}`, location.href).href;
    const curl = "curl -fsS -m 10 --retry 5 -o /dev/null";
    const line =
      `${schedule.cron ? `${schedule.cron} ` : ""}url=${url}; run=$$-$(date | tr -dc 0-9); ` +
      `${curl} -d '' "$url/start?rid=$run"; ` +
      `out=$(YOUR_COMMAND 2>&1); code=$?; echo "$out" | ${curl} --data-binary @- "$url/$code?rid=$run"`;
    return [
      intro(["The ping URL of ", h("span.id", id)], "It is a secret, and is shown only now."),
      h("pre.command", { "data-ping-url": "" }, ...breakable(url)),
      card(
        {
          title: schedule.cron ? "Paste this line into your crontab" : "Run the job with this line",
          about: "Put your job in place of YOUR_COMMAND. The line reports its start, exit code and output.",
        },
        h("pre.command", { "data-ping-line": "" }, ...breakable(line)),
      ),
      h("p", h("a.button.primary", linkTo({ id }).attributes, "Done")),
    ];
  }
}
