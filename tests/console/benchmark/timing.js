// Runs before the console's own scripts, so that no measurement includes WebDriver's delays.

window.timing = (() => {
  /** The completed API requests. Their times are relative to `start`. */
  const requestsSince = (start) =>
    performance
      .getEntriesByType("resource")
      .filter(
        (entry) => entry.initiatorType === "fetch" && entry.startTime >= start,
      )
      .map((entry) => ({
        path: entry.name.slice(location.origin.length),
        start_ms: entry.startTime - start,
        duration_ms: entry.duration,
      }));

  const newViewLoaded = () =>
    new Promise((resolve) => {
      const previous = document.getElementById("view");
      new MutationObserver((_, observer) => {
        const view = document.querySelector("#view[aria-busy=false]");
        if (!view || view === previous || view.querySelector(".loading"))
          return;
        observer.disconnect();
        resolve(view);
      }).observe(document, {
        attributes: true,
        childList: true,
        subtree: true,
      });
    });

  // Animation frame callbacks run before layout and paint, and the timer runs after them.
  const painted = () =>
    new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));

  async function measure(start) {
    const view = await newViewLoaded();
    await painted();
    const elapsed = performance.now() - start;
    const values = [...view.querySelectorAll("input, textarea")].map(
      (field) => field.value,
    );
    return {
      duration_ms: elapsed,
      requests: requestsSince(start),
      content: [view.textContent, ...values].join("\n"),
      error:
        view.querySelector(".notice.critical[role=alert]")?.textContent ?? null,
    };
  }

  function navigate(screen) {
    const result = measure(performance.now());
    location.hash = screen;
    return result;
  }

  return { pageLoad: measure(0), navigate, requestsSince };
})();
