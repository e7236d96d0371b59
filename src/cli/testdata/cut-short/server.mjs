// A set behind HTTP. If it is lossy, it forgets every third element. After 30 requests it writes its id to a file.
import fs from "node:fs";
import http from "node:http";

const [host, mode, marker] = process.argv.slice(2);
const elements = [];
let requests = 0;

http
  .createServer(({ method, url }, reply) => {
    if (++requests === 30 && marker !== "none") fs.writeFileSync(marker, String(process.pid));
    console.log(method, url);
    const element = Number(url.slice(1));
    if (method === "POST" && (mode !== "lossy" || element % 3 !== 0)) elements.push(element);
    reply.end(JSON.stringify(method === "GET" ? elements : null));
  })
  .listen(8612, host);
