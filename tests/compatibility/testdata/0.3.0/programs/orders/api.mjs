// A shop in memory, whose sessions expire after a second. If BUG is set, two requests can both pay one order.
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const [passwords, sessions, orders] = [new Map(), new Map(), new Map()];

async function pay(order) {
  if (order.isPaid) return [409, "already paid"];
  if (!process.env.BUG) order.isPaid = true;
  await sleep(100);
  order.isPaid = true;
  return [200, { charges: ++order.charges }];
}

function logIn({ name, password }) {
  if (passwords.get(name) !== password) return [401, "wrong password"];
  const token = randomUUID();
  sessions.set(`Bearer ${token}`, name);
  setTimeout(() => sessions.delete(`Bearer ${token}`), 1000);
  return [200, { token }];
}

function route({ method, url, headers }, body) {
  if (url === "/register") {
    passwords.set(body.name, body.password);
    return [201, { name: body.name }];
  }
  if (url === "/login") return logIn(body);
  const owner = sessions.get(headers.authorization);
  if (owner === undefined) return [401, "log in first"];
  if (url === "/revenue") return [403, "only for staff"];
  if (url === "/orders") {
    if (!(body.quantity >= 1)) return [400, "quantity must be at least 1"];
    const order = { id: randomUUID(), owner, quantity: body.quantity, isPaid: false, charges: 0 };
    orders.set(order.id, order);
    return [201, order];
  }
  const order = orders.get(url.split("/")[2]);
  if (order?.owner !== owner) return [404, "no such order"];
  return method === "POST" ? pay(order) : [200, order];
}

createServer(async (request, response) => {
  const [status, body] = await route(request, await json(request).catch(() => ({})));
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(8080);
