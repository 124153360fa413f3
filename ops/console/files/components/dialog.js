import { h, render } from "../lib/dom.js";
import { button } from "./button.js";
import { checkbox, form, submitButton } from "./form.js";
import { errorNotice } from "./states.js";

/**
 * @typedef {object} DialogOptions
 * @property {string} title
 * @property {Child} content the effect on clients, and any fields
 * @property {string} [action] the verb on the button; without it, the dialog only informs
 * @property {boolean} [danger]
 * @property {string} [acknowledge] a statement that the user must confirm first
 * @property {(data: FormData) => unknown} [run] if it fails, the dialog stays open with the error
 */

let dialogs = 0;

/**
 * Shows a modal dialog, and returns whether its action was completed.
 * @param {DialogOptions} options
 * @returns {Promise<boolean>}
 */
export async function openDialog({ title, content, action, danger, acknowledge, run }) {
  const titleId = `dialog-${++dialogs}`;
  const dialog = h("dialog", { "aria-labelledby": titleId });
  const failure = h("div");
  let outcome = Promise.resolve(false);

  /** @param {FormData} data */
  async function attempt(data) {
    render(failure);
    try {
      await run?.(data);
    } catch (error) {
      if (!dialog.open) throw error;
      render(failure, errorNotice("The request failed.", error));
      return false;
    }
    dialog.close();
    return true;
  }

  const buttons = [
    button(action ? "Cancel" : "Close", () => dialog.close()),
    action && submitButton(action, danger ? "danger" : "primary"),
  ];
  dialog.append(
    form(
      { submit: (data) => (outcome = attempt(data)) },
      h("h2", { id: titleId }, title),
      content,
      acknowledge && checkbox(acknowledge, { required: true }),
      failure,
      h("div", { class: "row end" }, buttons),
    ),
  );
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener("close", resolve));
  dialog.remove();
  // Closing the dialog does not cancel a request that was already sent.
  return outcome;
}

export const closeDialogs = () =>
  document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
