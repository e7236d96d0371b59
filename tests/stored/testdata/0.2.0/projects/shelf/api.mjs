import { createServer } from "node:http";
import { bugs } from "./bugs.mjs";

let n = 0;
function rotateLog() {
  throw new Error("no log to rotate");
}
createServer((_request, response) => {
  if (++n === 20 && bugs.includes("crash")) setTimeout(rotateLog);
  const label = n === 3 && bugs.includes("label") ? "" : "cup";
  response.end(JSON.stringify({ label, stock: n === 9 && bugs.includes("stock") ? -1 : 4 }));
}).listen(8080);
