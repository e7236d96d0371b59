/** One side of a comparison: a single node of one version, on a real backend, which also listens with TLS. */
import { posix } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { dockerBackend } from "../../../cluster/docker/backend.ts";
import { processBackend } from "../../../cluster/processes/backend.ts";
import type { Authority } from "../../../cluster/services/tls/authority.ts";
import type { Stage } from "../../../core/place.ts";
import type { Plan } from "../../../core/plan.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import type { EtcdClient } from "../../../systems/etcd/client/client.ts";
import { CLIENT_PORT } from "../../../systems/etcd/members.ts";
import { createAuthority } from "../../../systems/raftkv/server/certificates.ts";
import { clientAt } from "./outcome.ts";

export const TLS_PORT = 2381;
/** What the server's certificate is valid for. */
export const SERVER_NAME = "server.test";
/** How long after a lost connection the end of the process may be noticed. */
const DEATH_MS = 5_000;
const POLL_MS = 20;

export interface Side {
  /** As the user wrote it. */
  readonly name: string;
  readonly system: SystemDefinition;
  readonly plan: Plan;
}

export class Server {
  readonly host: string;
  readonly client: EtcdClient;
  /** It trusts both. The certificates of the second have expired. */
  readonly authorities: readonly [valid: Authority, expired: Authority];
  readonly #stage: Stage<string>;

  /** Throws UsageError if it does not come up. */
  static async start({ system, plan }: Side): Promise<Server> {
    const authorities = [createAuthority("valid", 1), createAuthority("expired", -0.01)] as const;
    const backend = plan.place === dockerBackend.name ? dockerBackend : processBackend;
    const place = backend.place(withTls(system, authorities), ({ address }) => address);
    place.abilities(plan);
    return new Server(await place.boot(plan, { messages: false }), authorities);
  }

  private constructor(stage: Stage<string>, authorities: Server["authorities"]) {
    this.#stage = stage;
    this.authorities = authorities;
    this.host = stage.cluster.api("n1");
    this.client = clientAt(`${this.host}:${CLIENT_PORT}`);
  }

  get isRunning(): boolean {
    return this.#stage.cluster.can.processes?.state("n1") !== "dead";
  }

  /** For after a lost connection: waits a while for the end of the process. */
  async hasCrashed(): Promise<boolean> {
    for (let waited = 0; waited < DEATH_MS && this.isRunning; waited += POLL_MS) await sleep(POLL_MS);
    return !this.isRunning;
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.#stage.close(false);
  }
}

/** The system with a second client port that requires certificates. Its flags are etcd's. */
function withTls(system: SystemDefinition, [valid, expired]: Server["authorities"]): SystemDefinition {
  const { cert, key } = valid.issue("server", [SERVER_NAME]);
  const files = { "server.crt": cert, "server.key": key, "ca.crt": valid.cert + expired.cert };
  return {
    ...system,
    ports: [...(system.ports ?? []), TLS_PORT],
    program(node) {
      const inside = (name: string): string => posix.join(node.directory, name);
      // Without its environment, which gives the built-in server the settings of test runs in place of its own.
      const { command = [] } = system.program?.({ ...node, directory: inside("data") }) ?? {};
      const listening = command.map((word, i) =>
        command[i - 1] === "--listen-client-urls" ? `${word},https://${node.listen}:${TLS_PORT}` : word,
      );
      return {
        files,
        command: [
          ...listening,
          ...["--cert-file", inside("server.crt"), "--key-file", inside("server.key")],
          ...["--trusted-ca-file", inside("ca.crt"), "--client-cert-auth=true"],
        ],
      };
    },
  };
}
