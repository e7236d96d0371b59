// Keeps a set of numbers in a file. Arguments: directory, port, and --lazy for the planted mistake.
import { fsyncSync, openSync, readFileSync, writeSync } from "node:fs";
import { createServer } from "node:http";

const [directory, port, lazy] = process.argv.slice(2);
const path = `${directory}/elements`;
const file = openSync(path, "a");
// A torn record does not match.
const elements = [...readFileSync(path, "utf8").matchAll(/<(\d+)>/g)].map(([, digits]) => Number(digits));

function store(element) {
  writeSync(file, `<${element}>`);
  fsyncSync(file);
}

createServer((request, response) => {
  if (request.method === "POST") {
    const element = Number(request.url.slice(1));
    // The planted mistake: it responds before the element is on disk.
    if (lazy) setTimeout(store, 1000, element);
    else store(element);
    elements.push(element);
  }
  response.end(JSON.stringify(request.method === "GET" ? elements : null));
}).listen(Number(port), () => console.log(`listening on port ${port}`));

// The first process of a container ignores the signals that it has no handler for.
process.on("SIGTERM", () => process.exit());
