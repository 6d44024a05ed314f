// The payment provider's own book, in a file that both shops append to.

import { appendFileSync, readFileSync } from "node:fs";

export interface Transfer {
  reference: string;
  /** Negative for a refund. */
  cents: number;
}

const FILE = `${process.env.SCENES_DIR}/bank.jsonl`;

export function transfer(row: Transfer): void {
  appendFileSync(FILE, `${JSON.stringify(row)}\n`);
}

export function transfers(): Transfer[] {
  const rows = readFileSync(FILE, { encoding: "utf8", flag: "a+" }).split("\n").slice(0, -1);
  return rows.map((row) => JSON.parse(row) as Transfer);
}
