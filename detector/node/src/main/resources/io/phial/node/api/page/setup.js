import { change, Poller, refusalOf } from "./api.js";
import { h, reveal } from "./dom.js";
import { describe, editLink, linkTo, scopeOf } from "./expectation.js";
import { count, number, withQuery } from "./format.js";
import { addButtons, button, card, empty, intro, searchBox, table, verdict, warning } from "./widgets.js";

const ROWS = 200;

/** Lists the expectations, and tests the receivers. */
export class Setup {
  title = "Setup";
  poller = new Poller(
    (signal) => this.#load(signal),
    () => (this.#answer?.partial ? 1000 : 5000),
  );
  #answer;
  #loadError;
  #isTesting = false;
  #testError;
  #testResults;

  constructor(page, { search = "" }) {
    Object.assign(this, { page, search });
  }

  async #load(signal) {
    const path = withQuery("/v1/expectations", { search: this.search, limit: ROWS });
    try {
      this.#answer = await this.page.connection.get(path, signal);
      this.#loadError = null;
    } catch ({ message }) {
      if (!signal.aborted) this.#loadError = `Cannot list the expectations: ${message}`;
    }
    this.page.redraw();
  }

  render() {
    if (!this.#answer) return [warning(this.#loadError) || empty("Loading…")];
    const { page } = this;
    const { expectations, total, partial } = this.#answer;
    const onSearch = (search) => {
      this.search = search;
      page.setQuery({ search });
      this.poller.restart(250);
    };
    const row = (one) => ({
      key: one.id,
      "data-expectation": one.id,
      cells: [
        linkTo(one),
        stateOf(one, partial, page.connection.summary.alerts),
        h("span.reason", describe(one)),
        editLink(page, one),
      ],
    });
    const first = expectations.length < total ? `The first ${number(expectations.length)} of ` : "";
    return [
      intro("Setup", "What Phial expects to be there. Clients that send heartbeats need no entry."),
      addButtons(page),
      warning(this.#loadError),
      card(
        {
          title: first + count(total, "expectation"),
          action: searchBox("search", "Any part of a name", this.search, onSearch),
          about: partial && "A node is starting or out of reach, so the list or its counts may be incomplete.",
        },
        total > 0 && h("div.cards", table("Expectations", ["Name", "State", "What", "Action"], expectations.map(row))),
      ),
      page.rights.mayExpectSome && this.#testCard(),
    ];
  }

  async #test() {
    this.#isTesting = true;
    this.#testError = this.#testResults = null;
    this.page.redraw();
    await change("POST", "v1/admin/test-alert").then(
      ({ receivers }) => (this.#testResults = receivers),
      (error) => (this.#testError = refusalOf(error)),
    );
    this.#isTesting = false;
    this.page.redraw();
    reveal("[data-test-results]");
  }

  #testCard() {
    const result = ({ name, accepted, answer }) =>
      h("p", verdict(accepted ? "ALIVE" : "DEAD", name), accepted ? " accepted it." : ` failed: ${answer}`);
    return card(
      {
        title: "Receivers",
        action: button("Send a test alert", !this.#isTesting, () => this.#test()),
        about: "The chats and pagers that are notified of alerts. The setting alerts.receivers lists them.",
      },
      h(
        "div",
        { role: "status", "data-test-results": "" },
        warning(this.#testError),
        warning(this.#testResults?.length === 0 && "Nobody got it: there is no receiver that you may test."),
        this.#testResults?.map(result),
      ),
    );
  }
}

/** An incomplete count can prove that an expectation is met, but not that it is not. */
function stateOf(one, isPartial, alerts) {
  const isAlerted = alerts.some(({ subject, closesAt }) => subject === scopeOf(one) && !closesAt);
  if (one.met) return isAlerted ? verdict("SUSPECT", "Open alert") : verdict("ALIVE", "Met");
  if (!one.min && one.live) return verdict("SUSPECT", "Keeps failing");
  return isPartial && !isAlerted ? verdict("UNKNOWN", "Not known yet") : verdict("SUSPECT", "Not met");
}
