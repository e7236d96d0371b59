/** The machine's redis-server on the loopback interface, with persistence, for tests and benches. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

export class RedisServer {
  readonly port: number;
  readonly #words: readonly string[];
  #process: ChildProcess | undefined;

  private constructor(port: number, words: readonly string[]) {
    this.port = port;
    this.#words = words;
  }

  /** `more` gives further arguments. */
  static async start(
    directory: string,
    more: (port: number) => readonly string[] = () => [],
  ): Promise<RedisServer> {
    const port = await freePort();
    const words = [
      "--bind",
      "127.0.0.1",
      "--port",
      String(port),
      "--dir",
      directory,
      "--appendonly",
      "yes",
      "--save",
      "",
    ];
    const server = new RedisServer(port, [...words, ...more(port)]);
    await server.restart();
    return server;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  restart(): Promise<void> {
    const child = spawn("redis-server", this.#words, { stdio: ["ignore", "pipe", "inherit"] });
    this.#process = child;
    let log = "";
    return new Promise((resolve, reject) => {
      child.on("error", reject).on("exit", () => reject(new Error(`redis-server ended: ${log}`)));
      child.stdout.on("data", (text) => {
        log += text;
        if (/ready to accept connections/i.test(log)) resolve();
      });
    });
  }

  async kill(): Promise<void> {
    const child = this.#process;
    if (child?.kill("SIGKILL")) await once(child, "exit");
  }
}

export async function freePort(): Promise<number> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}
