/** Runs a test, collects the secrets that it uses, and masks them once the checkers have decided. */
import { subscribe } from "node:diagnostics_channel";
import { noteEnvFile } from "../../cluster/services/launch.ts";
import { RunResult } from "../../core/result.ts";
import { type Run, run, type Sink, type Test } from "../../core/runner/run.ts";
import {
  learnFrom,
  masked,
  maskedText,
  maskingOf,
  withEvents,
  withMaskedError,
} from "../../core/secrets/masking.ts";
import { collecting, noteSetting, type Secrets } from "../../core/secrets/secrets.ts";
import { givenSecrets, mayHaveSecrets } from "../store/masks.ts";
import { maskLogs } from "../store/member-log.ts";
import { projectSecrets } from "../store/secrets/references.ts";
import { maskedWithin } from "../store/stored-json.ts";
import { bestEffort } from "./best-effort.ts";

const collected = new WeakMap<Run["history"], Secrets>();

/** The secrets that a run has used. A run that is stored after it has ended needs them for its masks. */
export function secretsOf({ history }: Run): Secrets | undefined {
  return collected.get(history);
}

/**
 * The values of the history stay as they were, since the shrinker and later checks need them. `given` receives the
 * secrets of the run.
 */
export async function runMasked(test: Test<unknown>, sink: Sink, given?: Secrets): Promise<Run> {
  if (!mayHaveSecrets(test.plan)) {
    // A project's own checker may quote a secret, and a failure is identified by what its result says.
    const finished = await run(test, sink);
    return { ...finished, result: maskedResult(finished.result, projectSecrets()) };
  }
  const secrets = given ?? givenSecrets(test.plan);
  const maskRemains = (): void => {
    const { remains } = sink;
    if (remains !== undefined) bestEffort("the masking of secrets in logs", () => maskLogs(remains, secrets));
  };
  watchHeaders();
  collecting.add(secrets);
  noteEnvFile(".env");
  const finished = await run(test, {
    ...sink,
    record: (event) => sink.record(withMaskedError(event, secrets)),
  })
    .finally(() => collecting.delete(secrets))
    .catch((error: unknown) => {
      maskRemains();
      throw maskedError(error, secrets);
    });
  // The result comes first: it must not depend on whether logs and messages were recorded.
  learnFrom(finished.result, secrets);
  const result = maskedResult(finished.result, secrets);
  const history = withEvents(finished.history, (event) => withMaskedError(event, secrets));
  collected.set(history, secrets);
  const { trace, messages, files } = finished;
  for (const { what, whole } of messages) secrets.learn(whole ?? what);
  maskRemains();
  return { ...finished, result, history, ...masked({ trace, messages, ...(files && { files }) }, secrets) };
}

function maskedResult(result: RunResult, secrets: Secrets): RunResult {
  return secrets.size === 0 ? result : (maskedWithin(RunResult, result, maskingOf(secrets)) ?? result);
}

/** Masks in place, so that the error keeps its class. Its causes and fields are printed with it, to this `depth`. */
function maskedError(error: unknown, secrets: Secrets, depth = 5): unknown {
  if (typeof error === "string") return maskedText(error, secrets);
  if (typeof error !== "object" || error === null || depth === 0) return error;
  const maskedField = (name: string): unknown => maskedError(Reflect.get(error, name), secrets, depth - 1);
  if (Array.isArray(error)) return Object.keys(error).map(maskedField);
  if (Object.getPrototypeOf(error) === Object.prototype)
    return Object.fromEntries(Object.keys(error).map((name) => [name, maskedField(name)]));
  if ("stack" in error)
    for (const name of Object.getOwnPropertyNames(error)) Reflect.set(error, name, maskedField(name));
  return error;
}

type Headers = object | string | undefined;
/** What Node and undici publish. Each channel has some of these fields. */
interface Published {
  readonly headers?: Headers;
  readonly request?: { readonly headers?: Headers; readonly path?: string; getHeaders?(): Headers };
  readonly response?: { readonly headers?: Headers; readonly rawHeaders?: Headers };
}

const CHANNELS: { readonly [name: string]: (message: Published) => Headers } = {
  "http.client.request.start": ({ request }) => request?.getHeaders?.(),
  "http.client.response.finish": ({ response }) => response?.rawHeaders,
  "http2.client.stream.created": ({ headers }) => headers,
  "undici:request:create": ({ request }) => request?.headers,
  "undici:request:headers": ({ response }) => response?.headers,
};
let isWatching = false;

/** Clients and guests run on this thread, so these channels carry their headers, whatever library they use. */
function watchHeaders(): void {
  if (isWatching) return;
  isWatching = true;
  for (const [channel, headersOf] of Object.entries(CHANNELS))
    subscribe(channel, (message) => {
      const published: Published = Object(message);
      noteHeaders(headersOf(published));
      noteSetting("", String(published.request?.path));
    });
}

/** This runs for each message of each guest, where `flat` and `Object.entries` are too slow. */
function noteHeaders(headers: Headers = []): void {
  if (typeof headers === "string")
    noteHeaders(headers.split("\r\n").flatMap((line) => line.split(/: (.*)/, 2)));
  else if (Array.isArray(headers))
    for (let i = 0; i < headers.length; i += 2) noteHeader(String(headers[i]), headers[i + 1]);
  else for (const name of Object.keys(headers)) noteHeader(name, Reflect.get(headers, name));
}

function noteHeader(name: string, value: unknown): void {
  if (Array.isArray(value)) for (const each of value) noteSetting(name, String(each));
  else noteSetting(name, String(value));
}
