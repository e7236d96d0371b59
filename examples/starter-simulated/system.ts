/** A register replicated by majorities (the ABD algorithm), in the deterministic simulator. Replace it with your system. */
import { defineSystem, type NodeRuntime, request, serve, z } from "faultline";

interface Copy {
  version: number;
  value: number | null;
}

function newer(a: Copy, b: Copy): Copy {
  return (a.version - b.version || (a.value ?? 0) - (b.value ?? 0)) >= 0 ? a : b;
}

export default defineSystem({
  name: "quorum",
  summary: "a register replicated by majorities",
  options: z.object({ bug: z.boolean().default(false) }),
  defaults: { nodes: 3, workload: "register", duration: 30, faultInterval: 3 },

  // Called at boot and after every kill. Time, network and disk come from `runtime`.
  node(runtime, { nodes, options }) {
    const storage = openStorage(runtime);

    /** The first responses of a majority. */
    const majority = <T>(method: string, ...args: unknown[]): Promise<T[]> =>
      new Promise((resolve, reject) => {
        const responses: T[] = [];
        let failures = 0;
        for (const address of nodes)
          request<T>({ runtime, address }, method, ...args).then(
            (response) => responses.push(response) > nodes.length / 2 && resolve([...responses]),
            (error) => ++failures >= nodes.length / 2 && reject(error),
          );
      });
    const latest = async (): Promise<Copy> => (await majority<Copy>("get")).reduce(newer);

    serve(runtime, {
      get: storage.get,
      put: storage.put,
      async write(value: number) {
        await majority("put", { version: (await latest()).version + 1, value });
      },
      async read() {
        // The planted mistake: this node's own copy may be behind.
        if (options.bug) return storage.get().value;
        const copy = await latest();
        await majority("put", copy);
        return copy.value;
      },
    });
  },

  // A register client gets you the register workload, its checker and its shrinking.
  clients: {
    register: (node) => ({
      read: () => request<number | null>(node, "read"),
      write: (_key, value) => request(node, "write", value),
    }),
  },
});

/** The newest copy of one node, in a log that survives a loss of power. */
function openStorage(runtime: NodeRuntime): { get(): Copy; put(copy: Copy): Promise<void> } {
  const { disk } = runtime;
  const log = disk.open("log");
  // A torn record does not match.
  const records = new TextDecoder().decode(disk.read("log")).match(/\{"version":\d+,"value":\w+\}/g) ?? [];
  let newest = records.map((record) => JSON.parse(record) as Copy).reduce(newer, { version: 0, value: null });
  const named = new Promise<void>((resolve) => disk.syncDirectory("", () => resolve()));
  return {
    get: () => newest,
    async put(copy) {
      await named;
      log.append(new TextEncoder().encode(JSON.stringify(copy)));
      await new Promise<void>((resolve) =>
        log.sync((error) => (error ? runtime.exit(error.message) : resolve())),
      );
      newest = newer(newest, copy);
    },
  };
}
