/* Network: the configuration that all members share, in an editor that checks while you type. */

import { call, get, may, path } from "./api.js";
import { effectText } from "./deeds.js";
import { diff, merge, showDiff } from "./diff.js";
import { done, field, h, rich, show } from "./dom.js";
import { count, time } from "./words.js";

/** The text is checked when nothing was typed for this time, in milliseconds. */
const PAUSE = 400;
const LINE_HEIGHT = 20;
/** The text that is not applied yet, kept for this tab. */
const DRAFT = "draft";

const TOML = "text/toml";

export const tabs = current => h("div", { class: "tabs" },
  [["network", "Configuration"], ["history", "History"]].map(([name, text]) => h("a", { href: `#${name}`, "aria-current": name === current && "page" }, text)));

export async function network(view) {
  view.title("Network");
  const { tag, answer: inForce } = await get("v1/config", { ...view, withTag: true });
  const canChange = may("admin");
  const draft = canChange ? JSON.parse(sessionStorage.getItem(DRAFT)) : null;
  const isFirst = inForce.revision === 0;
  /** The text in force, from which the difference counts, and its tag. */
  const base = { text: inForce.source, tag, revision: inForce.revision };
  /** What the member said of the text: problems, or the effect on clients. */
  let checked = {}, rival = draft && !isFirst && draft.tag !== tag ? inForce : null;
  if (rival) Object.assign(base, { text: draft.base, tag: draft.tag, revision: draft.revision });

  const area = h("textarea", { wrap: "off", spellcheck: "false", autocapitalize: "off", readonly: !canChange, "aria-label": "network.toml", "aria-describedby": "problems" });
  area.value = draft?.text ?? base.text;
  const gutter = h("div", { class: "gutter", "aria-hidden": "true" }), marks = h("div", { class: "marks", "aria-hidden": "true" });
  const side = h("div", { class: "side" });
  const editor = h("div", { class: "editor" }, gutter, h("div", { class: "code" }, marks, area));

  const goTo = line => {
    const start = area.value.split("\n").slice(0, line - 1).join("\n").length + (line > 1 ? 1 : 0);
    area.focus({ preventScroll: true });
    area.setSelectionRange(start, start);
    editor.scrollTop = (line - 4) * LINE_HEIGHT;
  };
  const lines = () => {
    const all = area.value.split("\n"), wrong = new Set((checked.problems ?? []).map(problem => problem.line));
    area.rows = all.length;
    area.cols = Math.max(40, ...all.slice(0, 5000).map(line => line.length + 2));
    show(gutter, all.length > 5000 ? all.map((_, at) => at + 1).join("\n") : all.map((_, at) => [wrong.has(at + 1) ? h("b", {}, at + 1) : at + 1, "\n"]).flat().map(part => typeof part === "number" ? String(part) : part));
    marks.replaceChildren(...[...wrong].filter(Boolean).map(line => {
      const mark = h("b", {}, " ");
      mark.style.position = "absolute";
      mark.style.width = "100%";
      mark.style.top = `${(line - 1) * LINE_HEIGHT}px`;
      return mark;
    }));
  };

  const check = async () => {
    const text = area.value;
    if (text === base.text) {
      checked = {};
      return draw();
    }
    try {
      const outcome = await call("PUT", path("v1/config", { dry_run: true }), { text, type: TOML, match: "*", signal: view.signal });
      if (text === area.value) checked = { effect: outcome.effect };
    } catch (error) {
      if (view.signal.aborted) return;
      if (text === area.value) checked = { problems: error.problems?.length ? error.problems : [{ line: 0, reason: error.message }] };
    }
    draw();
  };
  let timer;
  area.oninput = () => {
    clearTimeout(timer);
    checked = { isRunning: true };
    sessionStorage.setItem(DRAFT, JSON.stringify({ text: area.value, base: base.text, tag: base.tag, revision: base.revision }));
    draw();
    timer = setTimeout(check, PAUSE);
  };

  const forget = () => sessionStorage.removeItem(DRAFT);
  const discard = () => {
    forget();
    dispatchEvent(new Event("hashchange"));
  };
  const apply = async event => {
    event.preventDefault();
    const message = new FormData(event.target).get("message").trim();
    try {
      const outcome = await call("PUT", path("v1/config", { message }), { text: area.value, type: TOML, match: base.tag });
      forget();
      await network(view);
      done(`Revision ${outcome.revision} is active at all members since ${time(Date.now() / 1000)}. `, h("a", { href: "#history" }, "History"));
    } catch (error) {
      if (error.status !== 412) return done(h("b", { class: "bad" }, "Not applied. "), error.message);
      done();
      rival = await get("v1/config", view);
      draw();
      scrollTo(0, 0);
    }
  };
  /** Puts the changes of both together. Lines that both changed stay as the reader typed them. */
  const rebase = () => {
    const merged = merge(base.text, area.value, rival.source);
    if (merged == null) return done("Both changed the same lines. Look at the other change, and type yours into it.");
    Object.assign(base, { text: rival.source, tag: `"${rival.tag}"`, revision: rival.revision });
    rival = null;
    area.value = merged;
    area.oninput();
    done(`Your changes are now based on revision ${base.revision}. Look at them once more, then apply.`);
  };

  function draw() {
    lines();
    const changes = diff(base.text, area.value), isChanged = changes.length > 0, { problems, effect, isRunning } = checked;
    const ending = effect ? effect.leases_ended + effect.leases_not_renewed : 0;
    const hint = problems ? "Fix the problems first." : rival ? "Look at the other change first." : isRunning ? "Checking…" : !isChanged ? "Nothing is changed." : "";
    show(side,
      h("div", { id: "problems", role: "status" }, problems?.slice(0, 20).map(problem => h("p", {},
        problem.line > 0 && [h("button", { class: "link", type: "button", onclick: () => goTo(problem.line) }, `Line ${problem.line}`), ": "], problem.key && [h("code", {}, problem.key), ": "], rich(problem.reason)))),
      canChange && h("div", {}, h("h2", {}, "Your change"), isChanged ? showDiff(changes) : h("p", { class: "soft" }, "None yet. Edit the text.")),
      effect && h("div", { class: "stack" }, h("h2", {}, "What it does to clients"), effectText(effect)),
      canChange && h("form", { class: "stack", onsubmit: apply }, field("What is it for?", { name: "message", maxlength: 1000 }),
        h("label", { hidden: !ending }, h("input", { type: "checkbox", required: ending > 0, name: "sure" }), ` ${count(ending, "client")} may lose ${ending === 1 ? "its address" : "their addresses"}. That is meant.`),
        h("div", { class: "row" }, h("button", { class: "primary", disabled: hint !== "" }, "Apply"), isChanged && h("button", { type: "button", onclick: discard }, "Discard"), h("small", {}, hint))));
    show(top, rival && conflict(rival, base, rebase));
  }

  const top = h("div", { hidden: false });
  show(view.region, h("div", { class: "head" }, h("div", {}, h("h1", {}, "Network"),
    h("p", {}, isFirst ? "No configuration is active yet. Clients are served as soon as you apply one." : `Revision ${inForce.revision} is active at all members, by ${inForce.caller.replace(/ at .*/, "")}, ${time(inForce.changed)}.`))), tabs("network"));
  view.region.append(top, h("div", { class: "two" }, editor, side));
  draw();
  const prefix = view.parameters.get("prefix"), line = prefix ? area.value.split("\n").findIndex(text => text.includes("prefix") && text.includes(prefix)) : -1;
  if (line >= 0) goTo(line + 1);
  if (area.value !== base.text) await check();
}

function conflict(rival, base, rebase) {
  return h("div", { class: "note soon" }, h("h2", {}, `Not applied: ${rival.caller.replace(/ at .*/, "")} changed it first`),
    h("p", {}, `Revision ${rival.revision} is active since ${time(rival.changed)}, and you were editing ${base.revision}. Your text is still here, and nothing is lost. This is the other change:`),
    showDiff(diff(base.text, rival.source), "The other change"),
    h("p", { class: "row" }, h("button", { class: "primary", onclick: rebase }, "Add mine to it"), h("a", { class: "button", href: "#history" }, "History")));
}
