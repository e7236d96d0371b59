/** The direct transport beside `node:http`: the same bytes, and the same outcomes. */
import { expect, it, vi } from "vitest";
import { run } from "../../../../core/runner/run.ts";
import { builtins } from "../../../../src/registry.ts";
import { assemble } from "../../../../src/run/assemble.ts";
import { resolve } from "../../../../src/run/resolve.ts";
import { defineSystem } from "../../../../systems/define.ts";

const direct = vi.hoisted(() => ({ isOn: true, sent: 0 }));
vi.mock("./direct.ts", async (original) => {
  const { directTransport } = await original();
  const counted = (send) => (request, events) => {
    const abort = direct.isOn ? send(request, events) : undefined;
    if (abort) direct.sent++;
    return abort;
  };
  return { directTransport: (reuses) => counted(directTransport(reuses)) };
});

const OK = "HTTP/1.1 200 OK\r\n";
const RESPONSES = {
  length: `${OK}Content-Length: 1\r\nSet-Cookie: a=1; Path=/a\r\nSet-Cookie: b=2; Path=/a\r\nX: 1\r\nx: 2\r\n\r\n7`,
  trailers: `${OK}Transfer-Encoding: chunked\r\n\r\n1\r\n4\r\n1\r\n2\r\n0\r\nLate: 1\r\n\r\n`,
  many: `${OK}${Array.from({ length: 70 }, (_, i) => `h${i}: ${i}\r\n`).join("")}\r\n1`,
  interim: `HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n${OK}\r\n5`,
  empty: "HTTP/1.1 204 No Content\r\n\r\n",
  short: `${OK}Content-Length: 9\r\n\r\n12`,
  garbage: "-ERR unknown command\r\n",
  nothing: "",
};
const SERVER = `
  const responses = ${JSON.stringify(RESPONSES)};
  require("net").createServer((socket) => {
    let text = "";
    socket.on("error", () => {}).on("data", (chunk) => (text += chunk)).once("data", () => setTimeout(() => {
      const name = /\\/(\\w+)/.exec(text)?.[1];
      if (name === "reset") socket.resetAndDestroy();
      else if (name !== "silent") socket.end(responses[name] ?? ${JSON.stringify(`${OK}\r\n`)} + JSON.stringify(text));
    }, 50));
  }).listen(80);`;

/** The same plan with each transport. */
async function both(plan, client) {
  const system = defineSystem({
    name: "raw",
    ports: [80],
    program: () => ({ command: ["node", "-e", SERVER] }),
    ready: ({ http }) => http.get("/empty"),
    clients: {
      register: ({ http }) => ({
        read: (_key) => http.get("/empty"),
        write: (_key, value) => http.put("/empty", value),
        ...client?.(http),
      }),
    },
  });
  const registry = { ...builtins, systems: [system] };
  const whole = resolve(
    { system: "raw", place: "simulated", nodes: 2, seed: 1, rate: 10, timeout: 1, ...plan },
    registry,
  );
  const runs = [];
  for (const isOn of [true, false]) {
    Object.assign(direct, { isOn, sent: 0 });
    runs.push(await run(assemble(whole, registry), { record() {}, messages: true }));
    expect(direct.sent > 0).toBe(isOn);
  }
  return runs;
}

it("sends the same bytes, and reads odd responses alike", async () => {
  const seen = [];
  const requests = [
    ...[...Object.keys(RESPONSES), "reset", "silent", "echo?a=ü"].map((name) => ["GET", `/${name}`]),
    ["PUT", "/echo", { text: "ü" }],
    ["POST", "/echo", new URLSearchParams("a=1")],
    ["PUT", "/echo", 1, { port: 81 }],
  ];
  const outcomeOf = (http, request) =>
    http.request(...request).catch(({ message, definite }) => ({ message, definite }));
  await both({ faults: [], duration: 0.1 }, (http) => ({
    // The silent one ends only with the setup.
    async setup() {
      const all = requests.map((request) => outcomeOf(http, request));
      await Promise.all(all.filter((_, i) => requests[i][1] !== "/silent"));
      seen.push(Promise.all(all));
    },
  }));
  const [own, nodes] = await Promise.all(seen);
  expect(own).toEqual(nodes);
  expect(own.at(-3).body).toContain('Content-Length: 13\r\n\r\n{"text":"ü"}');
});

const VALUES = { "lost-reply": { nth: 1 }, "late-reply": { nth: 1, delayMs: 2000 } };

it.each(["kill", "power", "pause", "stop", "lost-reply", "late-reply"])(
  "ends alike under %s",
  async (fault) => {
    const calls = [1, 1.2, 1.4, 1.6, 5].map((at, i) => ({
      at,
      thread: 2 * i,
      f: "write",
      key: "r0",
      value: i,
    }));
    const script = [
      ...calls,
      { at: 1.02, f: `start-${fault}`, value: { target: "n1", ...VALUES[fault] } },
      { at: 4, f: `heal-${fault}` },
    ];
    const [own, nodes] = (await both({ faults: [fault], script })).map(({ history, messages }) => ({
      outcomes: history.client.map(({ type, error }) => error ?? type),
      // Node also shuts a socket down before it closes it.
      arrows: messages
        .flatMap(({ from, to, what }) => (/PUT|204/.test(what) ? `${from} ${to} ${what}` : []))
        .sort(),
    }));
    expect(own).toEqual(nodes);
    expect(own.arrows.length).toBeGreaterThan(2);
  },
);
