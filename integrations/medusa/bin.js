#!/usr/bin/env node
// The command `pygmy-medusa`. It finds Medusa and the plugin also in a workspace of npm.

const { spawnSync } = require("node:child_process");
const process = require("node:process");

const words = process.argv.slice(2).join(" ").replace("adopt --dry-run", "dry-run");
if (["dry-run", "adopt", "remove"].includes(words)) {
  const medusa = require.resolve("@medusajs/cli/cli.js", { paths: [process.cwd(), module.path] });
  const line = [medusa, "exec", require.resolve("./run.js"), words];
  process.exitCode = spawnSync(process.execPath, line, { stdio: "inherit" }).status ?? 1;
} else {
  process.stderr.write("usage: pygmy-medusa dry-run | adopt | remove, in the shop's directory\n");
  process.exitCode = 2;
}
