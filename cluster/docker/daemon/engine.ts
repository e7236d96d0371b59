/** Requests to the daemon, be it Docker's or Podman's. */
import { type Duplex, PassThrough, type Readable, Writable } from "node:stream";
import type Docker from "dockerode";
import { duplexOf } from "../../real/duplex.ts";
import { loadClient } from "./client.ts";
import { endpoint } from "./endpoint.ts";

export async function connect(): Promise<Docker> {
  // Loaded here, because few runs need it, and it takes its time.
  const Client = await loadClient();
  const [, socketPath] = /^(?:unix|npipe):\/\/(.+)/.exec(endpoint(process.env)) ?? [];
  // All other kinds come from DOCKER_HOST, which dockerode reads itself.
  return new Client(socketPath === undefined ? {} : { socketPath });
}

/** The HTTP status with which the daemon refused; undefined for other errors. */
export function statusOf(error: unknown): number | undefined {
  return (error as { readonly statusCode?: number } | undefined)?.statusCode;
}

/** What the daemon said, on one line and without dockerode's guess at the meaning of the status. */
export function reasonOf(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message
    .replace(/^\(HTTP code \d+\) .*? - /, "")
    .replace(/\s+/g, " ")
    .trim();
}

/** Undefined if the daemon does not have what was asked for. */
export async function unlessMissing<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (statusOf(error) === 404) return undefined;
    throw error;
  }
}

/** Resolves when the daemon has sent all of a stream of output. */
function drain(stream: NodeJS.ReadableStream, stdout: Writable, stderr: Writable, docker: Docker) {
  docker.modem.demuxStream(stream, stdout, stderr);
  return new Promise<void>((resolve) => {
    for (const event of ["end", "close", "error"]) stream.on(event, () => resolve());
  });
}

export interface Started {
  /** The exit code. Rejects if the container is removed, or the daemon goes. */
  readonly code: Promise<number>;
  /** Resolves when all its output is written. */
  readonly silence: Promise<void>;
}

/** Starts a container whose output goes to `output`. Rejects with the daemon's refusal. */
export async function startAttached(
  docker: Docker,
  container: Docker.Container,
  output: Writable,
): Promise<Started> {
  // Without `stdin` this is an HTTP response, although dockerode's types call it writable.
  const stream: NodeJS.ReadableStream = await container.attach({ stream: true, stdout: true, stderr: true });
  const silence = drain(stream, output, output, docker);
  await container.start().catch((error) => {
    (stream as Readable).destroy();
    throw error;
  });
  // dockerode never settles a request whose response breaks off, so the end of the output prompts a second one.
  const ended = Promise.race([container.wait(), silence.then(() => container.wait())]);
  return { code: ended.then(({ StatusCode }) => StatusCode), silence };
}

/** Starts a command in a running container. `exit` gives its exit code. */
export async function launch(
  docker: Docker,
  container: Docker.Container,
  command: readonly string[],
  stdout: Writable,
  stderr: Writable = stdout,
): Promise<{ readonly exit: Promise<number> }> {
  const exec = await container.exec({ Cmd: [...command], AttachStdout: true, AttachStderr: true });
  const output = await exec.start({});
  const exit = async (): Promise<number> => {
    await drain(output, stdout, stderr, docker);
    for (;;) {
      const { Running, ExitCode } = await exec.inspect();
      if (!Running) return ExitCode ?? -1;
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  };
  const ended = exit();
  // The daemon responds before the process exists, and a pause in between would fail its start.
  for (let over = false; !over;) {
    const born = exec.inspect().then(({ Pid }) => Pid > 0);
    over = await Promise.race([born, ended.then(() => true)]);
    if (!over) await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return { exit: ended };
}

/** The standard input and output of a command that goes on in a container. */
export async function converse(
  docker: Docker,
  container: Docker.Container,
  command: readonly string[],
): Promise<Duplex> {
  const attached = { AttachStdin: true, AttachStdout: true, AttachStderr: true } as const;
  const exec = await container.exec({ Cmd: [...command], ...attached });
  return streamsOf(docker, await exec.start({ hijack: true, stdin: true }));
}

/** Starts a container that was created with `OpenStdin`, and returns its standard input and output. */
export async function startWithInput(docker: Docker, container: Docker.Container): Promise<Duplex> {
  await container.start();
  const all = { stream: true, hijack: true, stdin: true, stdout: true, stderr: true };
  return streamsOf(docker, (await container.attach(all)) as Duplex);
}

function streamsOf(docker: Docker, stream: Duplex): Duplex {
  const readable = new PassThrough();
  void drain(stream, readable, new Collected(), docker).then(() => {
    readable.end();
    // The daemon closes only its own half, and the other would keep this process alive.
    stream.destroy();
  });
  // The reader of the stream sees it end, so the error is ignored here.
  return duplexOf(readable, stream).on("error", () => {});
}

interface Step {
  readonly stream?: string;
  readonly errorDetail?: { readonly code?: number; readonly message?: string };
  /** Deprecated since API 1.48. */
  readonly error?: string;
}

function failureOf({ error, errorDetail }: Step): string | undefined {
  return errorDetail?.message || error || (errorDetail && `error ${errorDetail.code ?? "without a message"}`);
}

/** The last lines of output, after the step of the Dockerfile that printed them. */
function lastOutput(steps: readonly Step[]): string[] {
  const lines = steps.flatMap((step) => step.stream?.trim() || []);
  const start = lines.findLastIndex((line) => /^(\[\S+\] )?step \d/i.test(line));
  return lines.filter((_, i) => i === start || i >= Math.max(start, lines.length - 4));
}

/** Waits for a pull, an import or a build. Rejects with the error that the daemon reports. */
export async function progress(docker: Docker, stream: NodeJS.ReadableStream): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    docker.modem.followProgress(stream, (error, steps: readonly Step[]) => {
      const failure = steps?.map(failureOf).find(Boolean);
      if (failure === undefined) return error === null ? resolve() : reject(error);
      reject(new Error([...lastOutput(steps), failure].join("; ")));
    });
  });
}

export class Collected extends Writable {
  readonly #chunks: Buffer[] = [];

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#chunks.push(chunk);
    done();
  }

  text(): string {
    return Buffer.concat(this.#chunks).toString("utf8").trim();
  }
}
