// ESLint's recommended rules for the pages and their test. NODE_PATH leads to the packages.

const { configs } = require("@eslint/js");
const { browser, node } = require("globals");

module.exports = [
  configs.recommended,
  { languageOptions: { globals: browser } },
  // The test runs in Node.js, and some of its functions in a page.
  { files: ["scripts/**"], languageOptions: { globals: node } },
];
