// One visit to a screen. Its requests and timers end when the user leaves.

import { render } from "./dom.js";
import { currentLocation } from "./location.js";
import { Resource } from "./resource.js";

/** Reloads the current screen's data and the cluster status, after the user changed something. */
export const dataChanged = () => dispatchEvent(new Event("data-changed"));

export class View {
  /** @type {() => Child} */
  #draw = () => null;
  /** @type {Array<{data: unknown, error: unknown}>} */
  #resources = [];
  #frame = 0;

  /**
   * @param {HTMLElement} region
   * @param {AbortSignal} signal
   */
  constructor(region, signal) {
    this.region = region;
    this.signal = signal;
    addEventListener("preferences-changed", this.redraw, { signal });
  }

  get params() {
    return currentLocation().params;
  }

  /**
   * Sets the function that draws the screen. It is called again whenever data arrives.
   * @param {() => Child} draw
   */
  show(draw) {
    this.#draw = draw;
    this.redraw();
  }

  /** Responses tend to arrive together, so they share one redraw. */
  #scheduleRedraw = () => {
    this.#frame ||= requestAnimationFrame(this.redraw);
  };

  redraw = () => {
    cancelAnimationFrame(this.#frame);
    this.#frame = 0;
    if (this.signal.aborted) return;
    render(this.region, this.#draw());
    const isBusy = this.#resources.some(({ data, error }) => data === undefined && !error);
    this.region.setAttribute("aria-busy", String(isBusy));
    const title = this.region.querySelector("h1")?.textContent;
    document.title = title ? `${title} · Leasehold` : "Leasehold";
  };

  /**
   * Loads data now, after each `dataChanged()`, and every `seconds` if given.
   * @template T
   * @param {(signal: AbortSignal) => Promise<T>} load
   * @param {number} [seconds]
   */
  load(load, seconds) {
    const { signal } = this;
    const resource = new Resource(load, { signal, seconds, onChange: this.#scheduleRedraw });
    addEventListener("data-changed", () => resource.reload(), { signal });
    this.#resources.push(resource);
    return resource;
  }

  /** Redraws the screen whenever the cluster status in status.js changes. */
  followStatus() {
    addEventListener("status-changed", this.#scheduleRedraw, { signal: this.signal });
  }
}
