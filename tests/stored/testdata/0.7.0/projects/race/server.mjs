import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { isFixed } from "./code.mjs";

let total = 0;
// The mistake shows only in a young process, so the reproducer depends on its exact timing.
let isWarm = isFixed;
setTimeout(() => (isWarm = true), 400);

async function add(amount) {
  const [before, wasWarm] = [total, isWarm];
  await writeFile("last", String(amount));
  total = (wasWarm ? total : before) + amount;
}

createServer(async ({ url, method }, response) => {
  if (method === "POST") await add(Number(url.slice(1)));
  response.setHeader("content-type", "application/json").end(String(total));
}).listen(8080);
