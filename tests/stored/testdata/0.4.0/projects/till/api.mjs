import { createServer } from "node:http";
import { bugs } from "./bugs.mjs";

const { BOOK } = process.env;
const ask = async (method, path, body) => (await fetch(BOOK + path, { method, body })).json();

async function handle({ url }) {
  if (url === "/total") return ask("GET", "/cash");
  if (url === "/tips") return ask("GET", "/tips");
  const [path, bug] = url === "/pay" ? ["/cash", "cash"] : ["/tips", "tips"];
  if (bugs.includes(bug)) await ask("PUT", path, String((await ask("GET", path)) + 5));
  else if (bugs.includes("retry")) await ask("POST", path, "5").catch(() => ask("POST", path, "5"));
  else await ask("POST", path, "5");
  return "thanks";
}

createServer((request, response) =>
  handle(request).then(
    (result) => response.end(JSON.stringify(result)),
    () => response.writeHead(503).end(),
  ),
).listen(8080);
