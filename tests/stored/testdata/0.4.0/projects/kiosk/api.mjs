import { createServer } from "node:http";
import { bugs } from "./bugs.mjs";

createServer(({ url }, response) => {
  if (url === "/label") return response.end(JSON.stringify(bugs.includes("label") ? "" : "cup"));
  response.end(JSON.stringify(bugs.includes("debt") ? -1 : bugs.includes("glut") ? 100 : 4));
}).listen(8080);
