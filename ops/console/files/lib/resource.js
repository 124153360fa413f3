// Data that is loaded from the member, and optionally polled.

import { ApiError, Unreachable } from "./api.js";

const RETRY_SECONDS = 2;

/** @template T */
export class Resource {
  /**
   * The latest result. It remains available when a later request fails.
   * @type {T | undefined}
   */
  data;
  /** @type {unknown} */
  error = null;
  isLoading = false;
  #requests = 0;
  #timer = 0;
  #load;
  #options;

  /**
   * @param {(signal: AbortSignal) => Promise<T>} load
   * @param {{signal: AbortSignal, onChange: () => void, seconds?: number}} options
   */
  constructor(load, options) {
    this.#load = load;
    this.#options = options;
    this.reload();
  }

  async reload() {
    const { signal, onChange, seconds } = this.#options;
    if (signal.aborted) return;
    const request = ++this.#requests;
    clearTimeout(this.#timer);
    this.isLoading = true;
    const [result] = await Promise.allSettled([this.#load(signal)]);
    if (request !== this.#requests || signal.aborted) return;

    this.isLoading = false;
    if (result.status === "fulfilled") this.data = result.value;
    this.error = result.status === "rejected" ? result.reason : null;
    const delay = this.error instanceof Unreachable ? RETRY_SECONDS : seconds;
    if (delay) this.#timer = setTimeout(() => this.#reloadWhenVisible(), delay * 1000);
    const isExpected = this.error instanceof ApiError || this.error instanceof Unreachable;
    if (this.error && !isExpected) reportError(this.error);
    onChange();
  }

  #reloadWhenVisible() {
    const { signal } = this.#options;
    if (document.hidden)
      document.addEventListener("visibilitychange", () => this.reload(), { once: true, signal });
    else this.reload();
  }
}
