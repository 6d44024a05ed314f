// Whether a reply belongs to its request. The rule is that of `Echo` in the Rust client.

const WRITE = "pygmy-write-";

type Marks = Record<string, string> & { "Pygmy-Echo": string };

/** The headers that the reply to a request repeats. */
export function mark(method: string, url: string): Marks {
  if (method === "GET") {
    // Equal reads have equal marks in all clients, so a cache may answer them.
    const { pathname, search } = new URL(url);
    return { "Pygmy-Echo": String(crc32(pathname + search.slice(1))) };
  }
  const id = WRITE + crypto.randomUUID();
  return { "Pygmy-Echo": id, "X-Request-Id": id };
}

/** Whether the headers of a reply are for another request. */
export function isMisdirected(method: string, request: Marks, reply: Headers): boolean {
  const own = request["Pygmy-Echo"];
  if (reply.has("Pygmy-Echo")) {
    return reply.get("Pygmy-Echo") !== `${method} ${own}`;
  }
  // If a proxy has removed the echo, the request id counts, unless the proxy has replaced it.
  const repeated = reply.get("X-Request-Id") ?? "";
  return repeated.startsWith(WRITE) && repeated !== own;
}

function crc32(ascii: string): number {
  let crc = ~0;
  for (const character of ascii) {
    crc ^= character.charCodeAt(0);
    for (let bit = 0; bit < 8; bit += 1) {
      crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    }
  }
  return ~crc >>> 0;
}
