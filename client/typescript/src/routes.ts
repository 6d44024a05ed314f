// The types of a request and its reply by method and path, derived from the OpenAPI document.

import type { paths } from "./openapi.js";
import type { WithDates } from "./values.js";

export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** The paths that have a method, with their placeholders. */
export type PathOf<M extends Method> = {
  [P in keyof paths]: paths[P] extends Record<Lowercase<M>, object> ? P : never;
}[keyof paths];

type Operation<M extends Method, P extends keyof paths> =
  paths[P] extends Record<Lowercase<M>, infer Found> ? Found : never;

type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : undefined;

/** The parameters that are times. In a transfer, `from` and `to` are locations. */
type TimeOf<Query> = `${string}_at` | ("time_zone" extends keyof Query ? "from" | "to" : never);

/** A query in which each time can also be a `Date`. */
type DatedQuery<Query> = {
  [Name in keyof Query]: Name extends TimeOf<Query> ? Query[Name] | Date : Query[Name];
};

type DatedParameters<Parameters> = {
  [Part in keyof Parameters]: Part extends "query"
    ? DatedQuery<Parameters[Part]>
    : Parameters[Part];
};

/** `path`, `query` and `body`, each as far as the route has it. */
export type Input<M extends Method, P extends keyof paths> =
  Operation<M, P> extends { parameters: infer Parameters; requestBody?: infer Body }
    ? DatedParameters<Omit<Parameters, "header" | "cookie">> & { body?: WithDates<Json<Body>> }
    : never;

/** The body of a successful reply. */
export type Output<M extends Method, P extends keyof paths> =
  Operation<M, P> extends { responses: infer Replies } ? Json<Replies[keyof Replies]> : never;

export type Query<P extends PathOf<"GET">> =
  Operation<"GET", P> extends { parameters: { query?: infer Found } }
    ? DatedQuery<Found>
    : never;
