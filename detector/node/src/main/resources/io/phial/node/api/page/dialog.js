// @ts-check
import { element, h } from "./dom.js";

/**
 * Asks before something is replaced or destroyed. Enter and Escape cancel.
 * @param {string} question names what is at stake
 * @param {(string | false | undefined)[]} consequences one paragraph each
 * @param {string} action the label of the button that goes ahead
 * @returns {Promise<boolean>} whether the user has agreed
 */
export function ask(question, consequences, action) {
  /** @param {string} answer */
  const closeWith = (answer) => (/** @type {MouseEvent} */ click) => {
    // The dialog may open under the pointer, between the two clicks of a double click.
    if (click.detail < 2) dialog.close(answer);
  };
  const dialog = /** @type {HTMLDialogElement} */ (
    element(
      h(
        "dialog.card",
        { role: "alertdialog", "aria-labelledby": "question", "aria-describedby": "consequences" },
        h(
          "div.stack",
          h("h2.reason", { id: "question" }, question),
          h("div.stack", { id: "consequences" }, consequences.map((text) => text && h("p.reason", text))),
          h(
            "div.toolbar",
            h("button", { autofocus: "", onclick: closeWith("") }, "Cancel"),
            h("button.danger", { onclick: closeWith("yes") }, action),
          ),
        ),
      ),
    )
  );
  const cancel = () => dialog.close("");
  addEventListener("hashchange", cancel);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      removeEventListener("hashchange", cancel);
      dialog.remove();
      resolve(dialog.returnValue === "yes");
    };
  });
}
