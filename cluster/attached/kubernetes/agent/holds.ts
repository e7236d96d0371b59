/**
 * Holds pods down. A deleted pod stays as long as it has a finalizer, and its StatefulSet makes no replacement meanwhile.
 * It also annotates the pods that may have faults. The agent calls the API itself, so that it can undo both when the tester
 * is gone.
 */
import fs from "node:fs";
import https from "node:https";
import { text } from "node:stream/consumers";
import { unlessThrown } from "../../../../core/attempt.ts";
import { IN_REACH, type PodId, withoutFinalizer } from "./protocol.ts";

const ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
const TIMEOUT_MS = 5_000;
const NOT_FOUND = 404;
/** The replies to a patch that names the `uid` of a pod that no longer exists. */
const GONE = [NOT_FOUND, 409, 422];

export class Holds {
  /** The names of the pods that may have the finalizer. */
  readonly held = new Set<string>();
  readonly #namespace: string;
  readonly #finalizer: string;

  constructor(namespace: string, finalizer: string) {
    this.#namespace = namespace;
    this.#finalizer = finalizer;
  }

  /** Rejects unless the service account may hold and delete the pod. It changes nothing. */
  async check({ name }: PodId): Promise<void> {
    await this.#request("PATCH", `${name}?dryRun=All`, { metadata: { finalizers: [this.#finalizer] } });
    await this.#request("DELETE", name, { dryRun: ["All"] });
  }

  async hold({ name, uid }: PodId): Promise<void> {
    this.held.add(name);
    await this.#request("PATCH", name, { metadata: { uid, finalizers: [this.#finalizer] } });
  }

  /** Without `gracePeriodSeconds`, the pod's own grace period applies. */
  delete({ name, uid }: PodId, gracePeriodSeconds?: number): Promise<void> {
    return this.#request("DELETE", name, { preconditions: { uid }, gracePeriodSeconds });
  }

  async release(name: string): Promise<void> {
    if (!this.held.has(name)) return;
    await this.#request("PATCH", name, withoutFinalizer(this.#finalizer), [NOT_FOUND]);
    this.held.delete(name);
  }

  annotate({ name, uid }: PodId): Promise<void> {
    return this.#request("PATCH", name, { metadata: { uid, annotations: { [IN_REACH]: "true" } } });
  }

  removeAnnotation({ name, uid }: PodId): Promise<void> {
    return this.#request("PATCH", name, { metadata: { uid, annotations: { [IN_REACH]: null } } }, GONE);
  }

  #request(
    method: "PATCH" | "DELETE",
    pod: string,
    body: object,
    tolerated: readonly number[] = [],
  ): Promise<void> {
    const json = JSON.stringify(body);
    return new Promise((resolve, reject) => {
      const request = https.request({
        method,
        host: process.env.KUBERNETES_SERVICE_HOST,
        port: process.env.KUBERNETES_SERVICE_PORT,
        path: `/api/v1/namespaces/${this.#namespace}/pods/${pod}`,
        ca: fs.readFileSync(`${ACCOUNT}/ca.crt`),
        signal: AbortSignal.timeout(TIMEOUT_MS),
        headers: {
          // The kubelet renews the token.
          authorization: `Bearer ${fs.readFileSync(`${ACCOUNT}/token`, "utf8")}`,
          "content-type": method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json",
          "content-length": Buffer.byteLength(json),
        },
      });
      request.on("error", reject).on("response", async (response) => {
        const { statusCode = 0 } = response;
        const reply = await text(response).catch(() => "");
        if (statusCode < 300 || tolerated.includes(statusCode)) resolve();
        else
          reject(new Error(unlessThrown(() => JSON.parse(reply).message) ?? `the API replied ${statusCode}`));
      });
      request.end(json);
    });
  }
}
