module.exports = require(require("node:path").join(__dirname, "package.json")).config;
