// Types that all modules share. `make lint` generates openapi.d.ts from docs/reference/openapi.json.

import type { components, paths } from "./openapi.js";

type Method = "get" | "post" | "put" | "delete";
type PathOf<M extends Method> = {
  [P in keyof paths]: paths[P][M] extends { responses: unknown } ? P : never;
}[keyof paths];

type JsonOf<T> = T extends { content: { "application/json": infer Json } } ? Json : undefined;
type ResultOf<Operation> = Operation extends { responses: infer Responses }
  ? JsonOf<Responses[keyof Responses & (200 | 201 | 202 | 204)]>
  : never;
type Nullable<T> = { [K in keyof T]: T[K] | null };
type OptionsOf<Operation> = Operation extends {
  parameters: { path?: infer Path; query?: infer Query };
  requestBody?: infer Body;
}
  ? RequestOptions<Path, Nullable<Query>, JsonOf<Body>>
  : never;

type Call<M extends Method> = <P extends PathOf<M>>(
  path: P,
  options?: OptionsOf<paths[P][M]>,
) => Promise<ResultOf<paths[P][M]>>;

declare global {
  /** The schemas of the admin API, such as `Api["Lease"]`. */
  type Api = components["schemas"];

  /** Checks the path, parameters, body and result of each call against the API description. */
  type ApiClient = { [M in Method]: Call<M> };

  interface RequestOptions<Path = Record<string, string | number>, Query = Params, Body = unknown> {
    /** Values for the placeholders in the path. */
    path?: Path;
    query?: Query;
    json?: Body;
    /** A body that is not JSON. */
    raw?: { type: string; content: string | Blob };
    /** The revision that a change is based on. */
    ifMatch?: string | null;
    /** Receives the revision of the response. */
    onEtag?: (etag: string | null) => void;
    onHeaders?: (headers: Headers) => void;
    token?: string;
    signal?: AbortSignal;
  }

  /** URL parameters. Null and undefined values are omitted. */
  type Params = Record<string, string | number | boolean | null | undefined>;

  /** Page content. Strings are always text; null, undefined and false render nothing. */
  type Child = Node | string | number | false | null | undefined | Child[];

  /** Green, amber, red, blue and grey. */
  type Tone = "good" | "warning" | "critical" | "info" | "neutral";

  type View = import("../files/lib/view.js").View;
}
