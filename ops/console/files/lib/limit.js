// Limits how many requests are in flight.

/**
 * Returns a function that runs tasks in order, at most `max` at a time.
 * @param {number} max
 * @returns {<T>(task: () => Promise<T>) => Promise<T>}
 */
export function concurrencyLimit(max) {
  /** @type {Array<(value: void) => void>} */
  const waiting = [];
  let unfinished = 0;
  return async (task) => {
    if (++unfinished > max) await new Promise((resolve) => waiting.push(resolve));
    try {
      return await task();
    } finally {
      unfinished--;
      waiting.shift()?.();
    }
  };
}
