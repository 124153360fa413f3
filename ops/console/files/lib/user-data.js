// What the browser stores for a user. It outlasts an expired session, but not signing out.

import { session } from "./session.js";

export const SEARCHES_KEY = "searches";

export const draftKey = () => `draft:${session.name}`;

/** Call this while the session still names the user. */
export function clearUserData() {
  localStorage.removeItem(SEARCHES_KEY);
  sessionStorage.removeItem(draftKey());
}
