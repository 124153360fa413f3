// Line-based comparison and three-way merge.

/** Bounds time and memory. Texts that differ in more lines are reported as one large hunk. */
const EDITS_MAX = 2000;

/**
 * `lines` replace the old lines from `from` up to, but not including, `to`.
 * @typedef {{from: number, to: number, lines: string[]}} Hunk
 */

/**
 * A position in both texts, and the insertion or deletion that led there from `previous`.
 * @typedef {{x: number, y: number, previous?: Path, isInsertion?: boolean}} Path
 */

/** @param {string} text */
export const splitLines = (text) => text.split(/\r?\n/);

/**
 * Myers, "An O(ND) Difference Algorithm and Its Variations" (1986).
 * @param {string[]} before
 * @param {string[]} after
 */
function shortestPath(before, after) {
  /** @param {Path} path */
  function skipEqualLines(path) {
    while (path.x < before.length && before[path.x] === after[path.y]) {
      path.x++;
      path.y++;
    }
    return path;
  }

  // The furthest path on each diagonal that this number of edits can reach.
  let paths = [skipEqualLines({ x: 0, y: 0 })];
  for (let edits = 0; edits <= EDITS_MAX; edits++) {
    const complete = paths.find(({ x, y }) => x === before.length && y === after.length);
    if (complete) return complete;
    paths = Array.from({ length: edits + 2 }, (_, index) => {
      const [left, above] = [paths[index - 1], paths[index]];
      return !left || (above && left.x < above.x)
        ? skipEqualLines({ x: above.x, y: above.y + 1, previous: above, isInsertion: true })
        : skipEqualLines({ x: left.x + 1, y: left.y, previous: left, isInsertion: false });
    });
  }
  return null;
}

/**
 * One hunk from the first difference to the last.
 * @param {string[]} before
 * @param {string[]} after
 */
function enclosingHunk(before, after) {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  return { from: head, to: before.length - tail, lines: after.slice(head, after.length - tail) };
}

/**
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Hunk[]}
 */
export function diff(before, after) {
  const isComparable = Math.abs(before.length - after.length) <= EDITS_MAX;
  const end = isComparable && shortestPath(before, after);
  if (!end) return [enclosingHunk(before, after)];
  /** @type {Hunk[]} */
  const hunks = [];
  for (let path = end; path.previous; path = path.previous) {
    const { x, y } = path.previous;
    const to = path.isInsertion ? x : x + 1;
    if (hunks[0]?.from !== to) hunks.unshift({ from: to, to, lines: [] });
    hunks[0].from = x;
    if (path.isInsertion) hunks[0].lines.unshift(after[y]);
  }
  return hunks;
}

/**
 * Returns a range of the old lines, with the hunks applied.
 * @param {string[]} lines
 * @param {Hunk[]} hunks in order, and within the range
 */
function patch(lines, hunks, from = 0, to = lines.length) {
  const parts = hunks.flatMap((hunk, index) => [
    lines.slice(hunks[index - 1]?.to ?? from, hunk.from),
    hunk.lines,
  ]);
  return [...parts, lines.slice(hunks.at(-1)?.to ?? from, to)].flat();
}

/**
 * Hunks that merely touch are independent only if both edit lines in place. Otherwise, a key could
 * end up in a different TOML table.
 * @param {Hunk} first
 * @param {Hunk} second
 */
function collide(first, second) {
  const areInPlace = [first, second].every(({ from, to, lines }) => lines.length === to - from);
  return second.from < first.to || (second.from === first.to && !areInPlace);
}

/** @param {Hunk[]} hunks */
function groupCollisions(hunks) {
  /** @type {Hunk[][]} */
  const groups = [];
  for (const hunk of hunks.toSorted((a, b) => a.from - b.from || a.to - b.to)) {
    const group = groups.at(-1);
    if (group?.some((other) => collide(other, hunk))) group.push(hunk);
    else groups.push([hunk]);
  }
  return groups;
}

/**
 * Combines two edits of `base`. Where they conflict, both versions are kept between markers.
 * @param {string} base
 * @param {string} mine
 * @param {string} theirs
 */
export function merge(base, mine, theirs) {
  const lines = splitLines(base);
  const sides = [mine, theirs].map((text) => diff(lines, splitLines(text)));
  let conflicts = 0;
  const hunks = groupCollisions(sides.flat()).map((group) => {
    if (group.length === 1) return group[0];
    const [from, to] = [group[0].from, Math.max(...group.map((hunk) => hunk.to))];
    const [own, other] = sides.map((side) => {
      const changes = group.filter((hunk) => side.includes(hunk));
      return patch(lines, changes, from, to);
    });
    if (own.join("\n") === other.join("\n")) return { from, to, lines: own };
    conflicts++;
    return {
      from,
      to,
      lines: ["<<<<<<< your change", ...own, "=======", ...other, ">>>>>>> other change"],
    };
  });
  return { text: patch(lines, hunks).join("\n"), conflicts };
}
