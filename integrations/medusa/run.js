// A short path for `medusa exec`, which takes a file and no package.

module.exports = require("./.medusa/server/src/command.js");
