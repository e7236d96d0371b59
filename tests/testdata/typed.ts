/** What the types must accept and reject. types.simulated.test.ts compiles it against the package. */
import {
  assertScenario,
  concat,
  defineWorkload,
  fMap,
  limit,
  madeBy,
  mix,
  type OpGenerator,
  once,
  parseHistory,
  scenarioFiles,
  sequentialKeys,
  sleep,
} from "faultline";

type Register = {
  readonly read: { readonly in: null; readonly out: number | null };
  readonly write: { readonly in: number; readonly out: number };
};
type Counter = { readonly add: { readonly in: number; readonly out: null } };

const right = mix<Register>({ f: "read", value: null }, () => ({ f: "write", value: 1 }));
export const generators: OpGenerator<Register>[] = [
  limit(3, concat(sleep(1), { f: "read", value: null }, right)),
  // @ts-expect-error: a register takes numbers.
  mix<Register>({ f: "write", value: "1" }),
  // @ts-expect-error: a register cannot be deleted.
  limit<Register>(1, { f: "delete", value: null }),
  // @ts-expect-error: a function of the context returns calls of the signature.
  mix<Register>(() => ({ f: "write", value: null })),
  // @ts-expect-error: generators of different signatures do not mix.
  mix<Register>(right, once<Counter>({ f: "add", value: 1 })),
  // @ts-expect-error: the renamed function has a new name.
  fMap({ write: "put" }, right),
];
// @ts-expect-error: a register takes numbers, and a key is a string.
sequentialKeys<Register>(["a"], (key) => ({ f: "write", value: key }));

const history = parseHistory<Register>("");
for (const operation of history.client) {
  if (operation.type !== "ok") operation.error satisfies string;
  else if (operation.f === "write") {
    operation.input satisfies number;
    // @ts-expect-error: a write takes a number.
    operation.input satisfies string;
  } else {
    operation.output satisfies number | null;
    // @ts-expect-error: a read may find nothing.
    operation.output satisfies number;
  }
}
// @ts-expect-error: a register cannot be deleted.
history.byFunction("delete");

defineWorkload({
  name: "drawn",
  operations: ({ write }) => ({
    put: write({
      args: { n: (random) => random.between(1, 20) },
      run(_, { n }) {
        // @ts-expect-error: an argument has the type that its function draws.
        n satisfies string;
        return n satisfies number;
      },
    }),
  }),
});

defineWorkload({
  name: "made",
  setup: async ({ http }) => ({ shop: await http.post<number>("/shops") }),
  login: ({ http, state }) => http.post<{ token: string }>(`/shops/${state.shop.toFixed()}/login`),
  operations: ({ write }) => {
    const order = write({ args: { n: [1, 2] }, run: ({ http }) => http.post<{ id?: string }>("/orders") });
    const pay = write({
      args: { id: madeBy(order, ({ id }) => id), n: madeBy(order, (_, { n }) => n), whole: madeBy(order) },
      run({ state, session }, { id, n, whole }) {
        // @ts-expect-error: a made argument has the type that is picked.
        id satisfies number;
        // @ts-expect-error: the state has the type that setup returns.
        state.shop satisfies string;
        return [id, n, whole.id, session.token] satisfies [string, 1 | 2, string | undefined, string];
      },
    });
    return { order, pay };
  },
  final: {
    read: ({ state }) => state.shop,
    check: (shop, { pay }) => pay.possible.every(({ args }) => args.id.length > shop),
  },
});

scenarioFiles("scenarios").map((file) => assertScenario(file, { settings: { place: "docker" }, trials: 20 }));
// @ts-expect-error: a plan's fields go into `settings`.
void assertScenario("scenarios", { place: "docker" });
