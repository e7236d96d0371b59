/** As much of a client of the API server as the add-ons need. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import https from "node:https";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

export interface Resource {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

/** The API server ends a watch after half an hour, unless the request asks for longer. */
const WATCH_SECONDS = 30 * 24 * 3_600;

export class Api {
  readonly #server: https.RequestOptions;

  constructor(host: string) {
    const [cert, key] = ["crt", "key"].map((kind) => readFileSync(`/run/cluster/admin.${kind}`));
    this.#server = { host, port: 6443, ca: cert, cert, key };
  }

  /** It is no error if the object exists already, or is gone already. */
  async change(method: "POST" | "DELETE", path: string, body?: object): Promise<void> {
    const response = await this.#request(method, path, body);
    const reply = await text(response);
    const { statusCode = 0 } = response;
    if (statusCode >= 300 && statusCode !== (method === "POST" ? 409 : 404)) throw new Error(reply);
  }

  /** The objects of a collection by their IDs, kept up to date. `changed` gets each one that is new or has changed. */
  watch<T extends Resource>(path: string, changed?: (object: T) => Promise<void>): ReadonlyMap<string, T> {
    const objects = new Map<string, T>();
    const follow = async (): Promise<void> => {
      const input = await this.#request("GET", `${path}?watch=1&timeoutSeconds=${WATCH_SECONDS}`);
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line) as { type?: string; object: T };
        if (type === "DELETED") objects.delete(object.metadata.uid);
        else if (type === "ADDED" || type === "MODIFIED") {
          objects.set(object.metadata.uid, object);
          await changed?.(object);
        } else throw new Error(line);
      }
    };
    // A new watch begins with all the objects that exist.
    const start = (): void => {
      objects.clear();
      follow()
        .catch(console.error)
        .finally(() => setTimeout(start, 500));
    };
    start();
    return objects;
  }

  async #request(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = { "content-type": "application/json" };
    const request = https.request({ ...this.#server, method, path, headers }).end(JSON.stringify(body));
    const [response] = await once(request, "response");
    return response as IncomingMessage;
  }
}
