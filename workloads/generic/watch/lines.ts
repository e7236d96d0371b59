/** Reads a response as it arrives, which `http` cannot: it waits for the whole body. */
import { DefiniteError } from "../../../core/client.ts";
import type { ServiceContext } from "../../../core/system.ts";
import { ClientError, shortened } from "../../client-errors.ts";

const LONGEST_LINE = 1 << 20;

/** The lines of the response to a GET, without the empty ones. */
export async function* linesOf(
  { address, port, endpoint }: ServiceContext,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<string> {
  if (!path.startsWith("/"))
    throw new ClientError(`lines got ${shortened(path)}, but needs a path that begins with /`);
  const origin = `${endpoint?.tls ? "https" : "http"}://${address.includes(":") ? `[${address}]` : address}:${port}`;
  const response = await fetch(`${origin}${endpoint?.path ?? ""}${path}`, { signal, redirect: "manual" });
  if (!response.ok)
    throw new DefiniteError(
      `GET ${path}: HTTP ${response.status} ${shortened(await response.text())}`.trimEnd(),
    );
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of response.body ?? []) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split(/\r?\n/);
    rest = lines.pop() as string;
    if (rest.length > LONGEST_LINE) throw new ClientError(`GET ${path} sent a line of over 1 MiB`);
    yield* lines.filter((line) => line !== "");
  }
  if (rest !== "") yield rest;
}
