/* Calls of the member that this page comes from. */

/** A call was refused. `status` is that of HTTP, and `problems` those of a configuration. */
export class Refusal extends Error {
  constructor(status, document) {
    super(document.detail || document.title || `The member answered with status ${status}.`);
    this.status = status;
    this.problems = document.problems ?? [];
  }
}

/** The member does not answer. */
export class Unreachable extends Error {}

/** A response is late after this time, in milliseconds. */
const TIMEOUT = 15_000;

/** Roles, each with the permissions of those before it. */
const ROLES = ["read", "operate", "network", "admin"];

/** The reader: the name of the token, its role, and when the sign-in ends. */
export const reader = { name: null, role: null, label: null, until: 0 };

/** True if the reader's role includes this one. */
export const may = role => ROLES.indexOf(reader.role) >= ROLES.indexOf(role);

/** True if the reader has this role, and is not limited to a label.
 * @param {string} role */
export const mayEverywhere = role => may(role) && !reader.label;

/** True if the reader has this role in a subnet.
 * @param {string} role
 * @param {?{labels?: string[]}} [subnet] */
export const mayIn = (role, subnet) => may(role) && (!reader.label || (subnet?.labels ?? []).includes(reader.label));

/** Returns a function that says whether the reader may change a host. With a label, that depends on the host's subnet.
 * @param {{signal: AbortSignal}} view */
export async function hostRights(view) {
  if (!reader.label || !may("operate")) return () => may("operate");
  const { items } = await get(path("v1/search/subnets", { text: reader.label }), view);
  const own = new Set(items.filter(subnet => mayIn("operate", subnet)).map(subnet => `${subnet.prefix} ${subnet.vpn ?? ""}`));
  return host => own.has(`${host.subnet} ${host.vpn ?? ""}`);
}

/** Calls the member. `json` or `text` is the body, and `token` the secret of a token. Returns the body of
 * the response, with its ETag as `tag` if `withTag` is set. */
export async function call(method, path, { json, text, type, match, token, signal, withTag } = {}) {
  // Otherwise some lists come twice, and the cluster may send legacy output.
  const headers = { prefer: "return=minimal" };
  if (json !== undefined) headers["content-type"] = "application/json";
  if (text !== undefined) headers["content-type"] = type;
  if (match) headers["if-match"] = match;
  if (token) headers.authorization = `Bearer ${token}`;
  const body = json === undefined ? text : JSON.stringify(json);
  const timeout = AbortSignal.timeout(TIMEOUT);
  let response, content;
  try {
    response = await fetch(path, { method, headers, body, signal: signal ? AbortSignal.any([signal, timeout]) : timeout });
    content = await response.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Unreachable("The member does not answer.", { cause: error });
  }
  let answer = null;
  try {
    answer = content && JSON.parse(content);
  } catch {
    answer = { title: content.trim() };
  }
  if (response.status === 401 && path !== "sign-in") dispatchEvent(new Event("signed-out"));
  if (!response.ok) throw new Refusal(response.status, answer || {});
  return withTag ? { tag: response.headers.get("etag"), answer } : answer;
}

export const get = (path, options) => call("GET", path, options);

/** A path with parameters; those that are null or false are left out. */
export function path(base, parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value != null && value !== false);
  return given.length ? `${base}?${new URLSearchParams(given)}` : base;
}
