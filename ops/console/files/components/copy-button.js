import { button } from "./button.js";
import { toast } from "./toast.js";

/**
 * Browsers provide the clipboard only over HTTPS and on loopback, so there may be no button.
 * @param {string} text
 */
export const copyButton = (text) =>
  isSecureContext &&
  button("Copy", () => navigator.clipboard.writeText(text).then(() => toast("Copied.")));
