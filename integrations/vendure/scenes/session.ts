// A session with one of Vendure's two GraphQL APIs.

import { TIMEOUT_MS } from "./script.js";

/** Selects what makes `call` throw, in the result of a mutation that can be refused. */
export const ERROR = "... on ErrorResult { errorCode message }";

export class Session {
  private token = "";

  /** The address is a function, because a restarted shop has another port. */
  constructor(private readonly url: () => string) {}

  /** Returns the only field of the reply. */
  async call<T>(query: string, variables: object = {}): Promise<T> {
    const reply = await fetch(this.url(), {
      method: "POST",
      headers: {
        "Content-Type": "application/json",
        Authorization: `Bearer ${this.token}`,
        // A busy server could close an idle connection just as a request is sent on it.
        Connection: "close",
      },
      body: JSON.stringify({ query, variables }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    this.token = reply.headers.get("vendure-auth-token") ?? this.token;
    const body = (await reply.json()) as {
      data?: Record<string, object | string>;
      errors?: object;
    };
    const [result] = Object.values(body.data ?? {});
    if (body.errors || !result || (typeof result === "object" && "errorCode" in result)) {
      throw new Error(JSON.stringify(body.errors ?? result));
    }
    return result as T;
  }

  /** Calls a mutation whose only argument is `input`, of this type. */
  mutate<T>(name: string, type: string, input: object, fields = ERROR): Promise<T> {
    const query = `mutation($input: ${type}!) { ${name}(input: $input) { ${fields} } }`;
    return this.call(query, { input });
  }
}
