// Compiles src into dist, as an ES module and for CommonJS. Both forms have the types of the
// second, so that a `Client` of one form is a `Client` of the other.
//
// npm also runs this when a project installs this directory.

import { execFileSync } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";

// The package `typescript` is version 6, whose API ESLint and openapi-typescript need.
const COMPILER = "node_modules/@typescript/native/bin/tsc";

if (!existsSync(COMPILER)) {
  process.stderr.write(
    `cannot build pygmy-client: ${process.cwd()} has its sources, but no compiler; ` +
      "run `npm ci --include=dev` in that directory, and then install it again\n",
  );
  process.exit(1);
}
rmSync("dist", { recursive: true, force: true });
for (const project of ["tsconfig.json", "tsconfig.commonjs.json"]) {
  execFileSync(process.execPath, [COMPILER, "--project", project], { stdio: "inherit" });
}
writeFileSync("dist/commonjs/package.json", '{ "type": "commonjs" }\n');
