// A counter that speaks only TLS, and asks for the client's certificate.
import { createServer } from "node:https";
import { json } from "node:stream/consumers";

const { TLS_CA: ca, TLS_CERT: cert, TLS_KEY: key } = process.env;
let total = 0;

createServer({ ca, cert, key, requestCert: true }, async (request, response) => {
  if (request.method === "POST") {
    const { amount } = await json(request);
    total += amount;
  }
  response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(total));
}).listen(8443);
