// A set in an append-only file. Arguments: the address to listen on, and the planted mistake.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { createInterface } from "node:readline";

const [address, mistake] = process.argv.slice(2);
const elements = existsSync("journal") ? readFileSync("journal", "utf8").trim().split("\n").map(Number) : [];
if (elements.length >= { recovery: 1, "longer-recovery": 2 }[mistake]) {
  elements.shift(); // takes the first element for a header
}

function add(element) {
  if (element % 2 === 0 && mistake === "filter") return;
  appendFileSync("journal", `${element}\n`);
  elements.push(element);
}

createServer((socket) => {
  const lines = createInterface({ input: socket }).on("error", () => {});
  lines.on("line", (line) => {
    if (line !== "read") add(Number(line));
    socket.end(JSON.stringify(line === "read" ? elements : null));
  });
}).listen(8472, address);
