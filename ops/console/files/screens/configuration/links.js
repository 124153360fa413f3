import { href } from "../../lib/location.js";

/**
 * @param {string} tab
 * @param {Params} [params] `option` or `class` opens a form; an empty name adds an entry
 */
export const tabHref = (tab, params) => href("configuration", { tab, ...params });
