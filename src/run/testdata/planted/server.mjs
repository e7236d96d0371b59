// A service that logs its whole environment, and keeps and returns its secrets.
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";

const { HOST, LOGIN, DB_PASSWORD } = process.env;
const all = [LOGIN, DB_PASSWORD, btoa(LOGIN)];
writeFileSync("data", `kept ${all}`);
console.log("environment", JSON.stringify(process.env));
createServer((_, response) => {
  console.log("serving", ...all);
  response.end(JSON.stringify(all));
}).listen(8080, HOST);
