// The URL fragment names the screen and holds its state, so that links and the Back button work.

/**
 * @param {string} base
 * @param {Params} params
 */
export function withParams(base, params) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value != null) query.set(name, String(value));
  }
  return query.size ? `${base}?${query}` : base;
}

/**
 * @param {string} screen
 * @param {Params} [params]
 */
export const href = (screen, params = {}) => withParams(`#${screen}`, params);

export function currentLocation() {
  const [screen, ...query] = location.hash.slice(1).split("?");
  return { screen, params: new URLSearchParams(query.join("?")) };
}

/**
 * Opens a screen, or reloads it if it is already open.
 * @param {string} target
 */
export function navigate(target) {
  if (target === location.hash) dispatchEvent(new Event("hashchange"));
  else location.hash = target;
}

/**
 * Changes the parameters of the current screen without reloading it.
 * @param {Params} changes
 */
export function setParams(changes) {
  const { screen, params } = currentLocation();
  history.replaceState(
    history.state,
    "",
    href(screen, { ...Object.fromEntries(params), ...changes }),
  );
}

/**
 * @param {string} address an IPv4 or IPv6 address, or a delegated prefix
 * @param {string | null} [vpn]
 */
export const leaseHref = (address, vpn) => href("lease", { ip: address.split("/")[0], vpn });

/** @param {{prefix: string, vpn?: string | null, kind?: string, name?: string | null}} subnet a subnet or a prefix pool */
export const subnetHref = ({ prefix, vpn, kind, name }) =>
  href("subnet", kind === "prefix_pool" ? { pool: name } : { prefix, vpn });
