// A client of Pygmy's REST API, on `fetch`.

export { Client } from "./client.js";
export type { FeedPage, Position, SheetOptions } from "./client.js";
export type { ClientOptions, Fetch } from "./core.js";
export {
  isRefused,
  OutcomeUnknown,
  PygmyError,
  Refused,
  ResultLost,
  Unavailable,
  UnexpectedReply,
} from "./errors.js";
export type { PendingWrite, RefusalCode } from "./errors.js";
export type * from "./openapi.js";
export type { ReadOptions, WriteOptions } from "./requests.js";
export type { TimeLimit } from "./shop.js";
export type { WithDates } from "./values.js";
