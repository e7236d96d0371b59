const fs = require("node:fs");
const seen = [...fs.readdirSync("store"), JSON.parse(fs.readFileSync("store/settings.json"))];
require("node:http").createServer((_, response) => response.end(seen.join())).listen(8080);
