/** How etcd admits its callers: by TLS, and as users. */
import type { NodeContext, Program } from "../../cluster/services/program.ts";
import { testCertificate } from "../../cluster/services/tls/certificates.ts";
import { hostNames, type ServiceTls } from "../../core/plan/services.ts";
import type { ClientContext } from "../../core/system.ts";
import { connected } from "./admin.ts";
import { ROOT } from "./client/client.ts";
import { CLIENT_PORT, ETCDCTL_PORT, hasUsers, rootPassword } from "./members.ts";
import type { EtcdServiceOptions } from "./options.ts";
import { Permission_Type } from "./protocol/generated/auth.ts";
import { AuthService } from "./protocol/generated/rpc.ts";

type Node = NodeContext<EtcdServiceOptions>;

export function urlOf(address: string, { tls }: EtcdServiceOptions): string {
  return `${tls ? "https" : "http"}://${address}:${CLIENT_PORT}`;
}

/** etcd takes the common name of a certificate for the user of a request that has no token. */
export function clientTls({ tls, users = {} }: EtcdServiceOptions): ServiceTls | undefined {
  return tls ? testCertificate(Object.keys(users)[0] ?? "client") : undefined;
}

/** With TLS, the node's directory also holds the certificates. */
export function dataDirectoryOf({ directory, options }: Node): string {
  return options.tls ? `${directory}/data` : directory;
}

/** Adds TLS to the program of a member, if its options ask for it. */
export function withTls(program: (node: Node) => Program): (node: Node) => Program {
  return (node) => {
    const { name, address, listen, directory, options } = node;
    const plain = program({ ...node, directory: dataDirectoryOf(node) });
    if (!options.tls) return plain;
    const { ca, cert, key } = testCertificate(name, [
      ...new Set([address, listen, ...hostNames(name), "localhost", "127.0.0.1"]),
    ]);
    const urls = new Map([
      ["--listen-client-urls", `${urlOf(listen, options)},http://${listen}:${ETCDCTL_PORT}`],
      ["--advertise-client-urls", urlOf(address, options)],
    ]);
    const words = plain.command ?? [];
    return {
      ...plain,
      command: [
        ...words.map((word, i) => urls.get(String(words[i - 1])) ?? word),
        ...[`--cert-file=${directory}/server.pem`, `--key-file=${directory}/server.key`],
        ...(options.tls === "mutual" ? [`--trusted-ca-file=${directory}/ca.pem`] : []),
        // This makes a certificate's name a user. The workloads of etcd itself also send requests as nobody.
        ...(options.tls === "mutual" && node.plan.services !== undefined ? ["--client-cert-auth"] : []),
      ],
      files: { "ca.pem": ca, "server.pem": cert, "server.key": key },
      createDirectory: true,
      worksIn: "directory",
    };
  };
}

/** The range of the keys that begin with `prefix`. UTF-8 has no byte 255, so the last one can always be raised. */
function rangeOf(prefix: string): { key: Buffer; rangeEnd: Buffer } {
  if (prefix === "") return { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
  const key = Buffer.from(prefix);
  return { key, rangeEnd: Buffer.from(key.map((byte, i) => (i === key.length - 1 ? byte + 1 : byte))) };
}

/** A setup is tried again after a timeout, and then meets what it has made. */
function unlessPresent(error: Error): void {
  if (!error.message.includes("already exists")) throw error;
}

const enableAuthentication = connected(async (client, options: EtcdServiceOptions) => {
  const users: EtcdServiceOptions["users"] = {
    ...options.users,
    [ROOT]: { password: rootPassword(options) },
  };
  for (const [name, { password, read, write }] of Object.entries(users)) {
    // Each user has a role of its own name.
    await client
      .ask(AuthService.userAdd, { name, password, options: { noPassword: false } })
      .catch(unlessPresent);
    await client.ask(AuthService.roleAdd, { name }).catch(unlessPresent);
    await client.ask(AuthService.userGrantRole, { user: name, role: name });
    const permissions = [
      ...(read ?? []).map((prefix) => ({ permType: Permission_Type.READ, ...rangeOf(prefix) })),
      ...(write ?? (read ? [] : [""])).map((prefix) => ({
        permType: Permission_Type.READWRITE,
        ...rangeOf(prefix),
      })),
    ];
    for (const perm of permissions) await client.ask(AuthService.roleGrantPermission, { name, perm });
  }
  await client.ask(AuthService.authEnable);
});

/** The `setup` of the service. */
export async function createUsers(context: ClientContext<EtcdServiceOptions>): Promise<void> {
  if (hasUsers(context.options)) await enableAuthentication(context, context.options);
}
