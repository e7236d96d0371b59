import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { ServiceContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { connection, type HttpContext } from "../connection.ts";
import { httpClient } from "./client.ts";
import type { Http } from "./protocol.ts";

/** Deadlines pass when a request for /hang arrives. */
const timers = new Set<() => void>();
const timer = (_: number, body: () => void) => timers.add(body) && { cancel: () => timers.delete(body) };
const seen: string[] = [];

function* endless(): Generator<Buffer> {
  for (;;) yield Buffer.alloc(65_536);
}

const server = createServer(async (request, response) => {
  const { method, url = "", headers } = request;
  const body = await text(request);
  seen.push(url);
  if (url === "/hang") for (const expire of [...timers]) expire();
  else if (url === "/reset") request.socket.destroy();
  else if (url === "/torn")
    response.writeHead(200, { "content-length": 9 }).write("1", () => request.socket.destroy());
  else if (url === "/same") response.end(body);
  else if (url === "/zipped")
    response.writeHead(200, { "content-encoding": "gzip" }).end(gzipSync("\uFEFF[1]"));
  else if (url === "/bomb")
    response.writeHead(200, { "content-encoding": "gzip" }).end(gzipSync("x".repeat(9_000)));
  else if (url === "/endless") Readable.from(endless()).pipe(response);
  else if (url === "/text") response.end("not json");
  else if (url.startsWith("/echo"))
    response.end(JSON.stringify({ method, url, body, type: headers["content-type"], key: headers.key }));
  else response.writeHead(Number(url.slice(1)), { location: "/200" }).end();
});

let context: ServiceContext;
let closedPort: number;

beforeAll(async () => {
  const ports: number[] = [];
  const closed = createServer();
  for (const each of [server, closed]) {
    await once(each.listen(0, "127.0.0.1"), "listening");
    ports.push((each.address() as AddressInfo).port);
  }
  await once(closed.close(), "close");
  closedPort = ports[1] as number;
  context = {
    address: "127.0.0.1",
    port: ports[0],
    timeout: 5e9,
    runtime: { timer },
  } as unknown as ServiceContext;
});
beforeEach(() => void seen.splice(0));
afterAll(() => void server.close());

function write(request: (http: Http) => Promise<unknown>) {
  const source = { kind: "test", methods: [], factory: (given: HttpContext) => given.http, setUp: true };
  return connection<Http>(source, context).write(request as (http: Http) => Promise<null>);
}

describe("the outcome of a write over HTTP", () => {
  it.each([
    ["/200", "ok"],
    ["/204", "ok"],
    ["/303", "info"],
    ["/400", "fail"],
    ["/408", "info"],
    ["/429", "fail"],
    ["/500", "info"],
    ["/503", "info"],
    ["/reset", "info"],
    ["/torn", "info"],
    ["/hang", "info"],
  ])("to %s is %s, after one request", async (path, type) => {
    expect(await write((http) => http.post(path))).toMatchObject({ type });
    expect(seen).toEqual([path]);
  });

  it("is fail without a connection", async () => {
    expect(await write((http) => http.post("/200", 1, { port: closedPort }))).toEqual({
      type: "fail",
      error: "POST /200: no connection: ECONNREFUSED",
    });
  });

  it("follows the options", async () => {
    expect(await write((http) => http.post("/503", 1, { fail: [503] }))).toMatchObject({ type: "fail" });
    expect(await write((http) => http.post("/409", 1, { unknown: [409] }))).toMatchObject({ type: "info" });
    expect(await write((http) => http.with({ results: { 409: false } }).put("/409"))).toEqual({
      type: "ok",
      value: false,
    });
  });

  it("is unknown if one request is refused after another has written", async () => {
    const refused = (http: Http) => () => http.post("/400");
    expect(await write((http) => http.post("/200").then(refused(http)))).toMatchObject({ type: "info" });
    expect(await write((http) => http.get("/200").then(refused(http)))).toMatchObject({ type: "fail" });
  });

  const sent = (_url: string) => new Promise(() => {});

  it.each([
    ["fail", ({ http }) => ({ add: () => http.post("/409") })],
    [
      "info",
      ({ http, address, port }) => ({
        add: () => Promise.all([sent(`http://${address}:${port}/200`), http.post("/409")]),
      }),
    ],
  ])("is %s for the client %s", async (type, factory) => {
    const plain = connection({ kind: "set", methods: ["add"], factory, setUp: true }, context);
    expect(await plain.write((client) => client.add())).toMatchObject({ type });
  });

  it("is unknown if the operation may have written by other means", async () => {
    const other = () => fetch(`http://127.0.0.1:${context.port}/200`, { method: "POST" });
    expect(await write((http) => other().then(() => http.post("/409")))).toMatchObject({ type: "info" });
    expect(await write((http) => http.post("/409").finally(other))).toMatchObject({ type: "info" });
    expect(await write((http) => http.get("/200").then(() => http.get("/429")))).toMatchObject({
      type: "info",
    });
  });
});

describe("httpClient", () => {
  it("adds a request's options to the client's", async () => {
    const http = httpClient(context, { query: { a: 1, b: 1, c: 1 }, results: { 404: 0 }, fail: [503] });
    await http.get("/echo?b=2&c=2", { query: { c: 3, d: undefined as never } });
    expect(seen).toEqual(["/echo?b=2&c=3&a=1"]);
    const plain = httpClient(context, { results: { 404: 0 }, unknown: [409] });
    expect(await plain.get("/404", { results: { 410: 1 } })).toBe(0);
    await expect(plain.get("/404", { fail: [404] })).rejects.toMatchObject({ definite: true });
    await expect(plain.get("/409", { unknown: [410] })).rejects.toMatchObject({ definite: false });
    await expect(plain.get("/409", { unknown: [] })).rejects.toMatchObject({ definite: true });
  });

  it("changes no value unnoticed", async () => {
    const http = httpClient(context);
    const id = 1152921504606846977n;
    expect(await http.post("/echo", [id, new Set([1])])).toMatchObject({ body: `[${id},[1]]` });
    expect(await http.post("/same", [id, -id, 1e18, 1700000000123000000n, 0.1234567890123456])).toEqual([
      `${id}`,
      `-${id}`,
      1e18,
      "1700000000123000000",
      0.1234567890123456,
    ]);
    expect(await http.post("/same", Buffer.from("12e45"))).toBe("12e45");
    expect(await http.get("/zipped")).toEqual([1]);
    expect(await http.request("DELETE", "/same", [1])).toMatchObject({ body: [1] });
    await expect(http.post("/same", new FormData())).rejects.toThrow(UsageError);
  });

  it("encodes requests and decodes responses", async () => {
    const http = httpClient(context, { headers: { key: "k" } });
    expect(await http.patch("/echo", { a: 1 }, { query: { q: "a&b" } })).toEqual({
      method: "PATCH",
      url: "/echo?q=a%26b",
      body: '{"a":1}',
      type: "application/json",
      key: "k",
    });
    expect(await http.post("/echo", new URLSearchParams({ a: "1" }))).toMatchObject({ body: "a=1" });
    expect(await http.get(`http://127.0.0.1:${context.port}/text`)).toBe("not json");
    expect(await http.request("get", "/503")).toMatchObject({
      status: 503,
      body: null,
      headers: { location: "/200" },
    });
  });

  it.each([
    ["/text", 7],
    ["/bomb", 8_999],
    ["/endless", undefined],
  ])("refuses the response of %s, even if the client catches that", async (path, maxReplyBytes) => {
    const refused = write((http) => http.get(path, { maxReplyBytes }).catch(() => null));
    await expect(refused).rejects.toThrow(/over the limit .* raise maxReplyBytes/);
    await expect(refused).rejects.toThrow(UsageError);
  });

  it("reads a response of exactly the limit", async () => {
    expect(await httpClient(context, { maxReplyBytes: 8 }).get("/text")).toBe("not json");
    expect(await httpClient(context, { maxReplyBytes: 9_000 }).get("/bomb")).toHaveLength(9_000);
  });

  it("refuses what it cannot send", async () => {
    await expect(httpClient(context).get("200")).rejects.toThrow(UsageError);
    await expect(httpClient({ ...context, port: 0 }).get("/200")).rejects.toThrow("has no port");
    await expect(httpClient({ ...context, network: {} as never }).get("/200")).rejects.toThrow(
      "serve no HTTP",
    );
    expect(seen).toEqual([]);
  });
});
