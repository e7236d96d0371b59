// Keeps a set of numbers in a file of its working directory. Arguments: address, port, and --lazy for the planted mistake.
import { fsyncSync, openSync, readFileSync, writeSync } from "node:fs";
import { createServer } from "node:http";

const [address, port, lazy] = process.argv.slice(2);
const file = openSync("elements", "a");
// A torn record does not match.
const elements = [...readFileSync("elements", "utf8").matchAll(/<(\d+)>/g)].map(([, digits]) =>
  Number(digits),
);

function store(element) {
  writeSync(file, `<${element}>`);
  fsyncSync(file);
}

createServer((request, response) => {
  if (request.method === "POST") {
    const element = Number(request.url.slice(1));
    // The planted mistake: it responds before the element is on disk.
    if (lazy) setTimeout(store, 500, element);
    else store(element);
    elements.push(element);
  }
  response.end(JSON.stringify(request.method === "GET" ? elements : null));
}).listen(Number(port), address, () => console.log(`listening on ${address}:${port}`));
