// The pages that stand in for a subnet while it is loading or unavailable.

import { card, pageHeader } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { href } from "../../lib/location.js";

/** @type {[text: string, href: string]} */
export const BACK_TO_LIST = ["Subnets", href("subnets")];

/**
 * @param {string} title
 * @param {string} reason
 * @param {{text?: Child, actions?: Child}} [options]
 */
export const unavailablePage = (title, reason, options) => [
  pageHeader(title, { back: BACK_TO_LIST }),
  card({}, emptyState(reason, { icon: "subnets", ...options })),
];

/**
 * Like `whenLoaded`, for a whole page about a subnet that may not exist.
 * @template T
 * @param {import("../../lib/resource.js").Resource<T | null>} resource
 * @param {(data: T) => Child} draw
 */
export function whenFound(resource, draw) {
  const notFound = () => unavailablePage("Not found", "This subnet or prefix pool does not exist");
  return [
    resource.data === undefined && pageHeader("Subnet", { back: BACK_TO_LIST }),
    whenLoaded(resource, (data) => (data ? draw(data) : notFound())),
  ];
}
