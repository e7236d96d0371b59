// Faulty unless RETRY is "never": it charges again after a response that leaves open whether the first charge was made.
import { createServer } from "node:http";

const { PAYMENTS, RETRY } = process.env;
const charge = () => fetch(`${PAYMENTS}/charges`, { method: "POST", body: "{}" });

createServer(async (request, response) => {
  try {
    let reply = await (RETRY === "reset" ? charge().catch(charge) : charge());
    if (RETRY !== "never" && [502, 504].includes(reply.status)) reply = await charge();
    response.writeHead(reply.ok ? 200 : 502).end();
  } catch {
    response.writeHead(502).end();
  }
}).listen(8080);
