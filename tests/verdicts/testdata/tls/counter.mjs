import { createServer } from "node:https";

let total = 0;
createServer({ ...JSON.parse(process.env.TLS), requestCert: true }, ({ url }, response) => {
  total += Number(url.slice(1));
  response.end(String(total));
}).listen(8443);
