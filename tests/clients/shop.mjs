// The shop of shop.py with the cluster module of Node.js: shop.mjs PORT.

import cluster from "node:cluster";
import { createServer } from "node:http";
import process from "node:process";

import { Client } from "pygmy-client";

const store = new Client(process.env.STORE, { timeoutMs: 60_000 });
const lines = [{ item: (await store.getItem(1)).id, quantity: 1 }];

if (cluster.isPrimary) {
  cluster.fork();
  cluster.fork();
} else {
  createServer(async ({ url }, response) => {
    const order = await store.placeOrder({ lines, customer: url.slice(1) });
    response.end(JSON.stringify({ order, pid: process.pid }));
  }).listen(Number(process.argv[2]), "127.0.0.1");
}
