import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import type { ServiceContext } from "../../../core/system.ts";
import { linesOf } from "./lines.ts";

/** A response ends with its lines, or once the client has stopped reading, or never. */
const MOMENTS = ["/complete", "/later", "/open"].flatMap((path) =>
  [0, 1, 2].flatMap((lines) => [true, false].map((isAtOnce) => ({ path, lines, isAtOnce }))),
);

it.each(MOMENTS)(
  "throws nothing outside the client if it is closed at %o",
  async ({ path, lines, isAtOnce }) => {
    let finish = (): void => {};
    const server = createServer((_, response) => {
      response[path === "/complete" ? "end" : "write"]("1\n2\n");
      if (path === "/later") finish = () => void response.end("3\n");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const uncaught: unknown[] = [];
    const note = (error: unknown): void => void uncaught.push(error);
    process.on("uncaughtException", note);
    onTestFinished(() => void process.off("uncaughtException", note));
    const context = { node: "n1", address: "127.0.0.1", port: (server.address() as AddressInfo).port };
    const abort = new AbortController();
    const stream = linesOf(context as ServiceContext, path, abort.signal, new Set());
    for (let line = 1; line <= lines; line++) expect((await stream.next()).value).toBe(String(line));
    finish();
    if (!isAtOnce) await setTimeout(20);
    abort.abort();
    await stream.next().catch(() => {});
    await once(server.close(), "close");
    expect(uncaught).toEqual([]);
  },
);
