import { createServer } from "node:http";

const log = [];
const waiting = [];
const redeliveries = new Map();
const methods = {
  send: (message) => log.push([log.length, message]) - 1,
  poll: (from) => log.slice(from),
  enqueue: (element) => waiting.push(element),
  dequeue() {
    const element = waiting.shift();
    if (element !== undefined) redeliveries.set(element, setTimeout(() => waiting.push(element), 3000));
    return element;
  },
  ack: (element) => clearTimeout(redeliveries.get(element)),
};
createServer(({ url }, response) => {
  const [, method, argument] = url.split("/");
  response.end(JSON.stringify(methods[method]?.(Number(argument)) ?? null));
}).listen(8080);
