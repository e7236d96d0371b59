/** What clients and workloads gained. */
import { type ClientContext, defineWorkload, type GraphqlOptions, type Intended, type ListedOperation, type Noter, noter, type Probe } from "faultline";

export function noteRetry({ runtime, process }: ClientContext): void {
  const note: Noter = noter(runtime, process);
  note({ did: "retry" });
}

export const probe: Probe = { f: "read", isRead: true };
export const listed: ListedOperation = { f: "buy", isRead: false, needs: [], draw: (serial) => serial };

const errors: GraphqlOptions = { path: "/api", results: { NOT_FOUND: null }, fail: ["OUT_OF_STOCK"], unknown: ["BUSY"] };
const intended: Intended = { varying: ["*.rank"], partial: ["buy"], repeated: ["mail"], lost: ["metrics"], staleMs: 1000 };

export const shop = defineWorkload({
  name: "shop",
  users: 2,
  setup: async ({ http, login }) => {
    await login(0);
    return http.post<{ shelf: string }>("/shelves");
  },
  login: ({ http, user }) => http.post<{ token: string }>("/login", { user }),
  loggedOut: ({ status }) => status === 440,
  openapi: { route: "/openapi.json", tags: ["shop"], exclude: ["/admin/**"], values: { count: [1, 2] } },
  operations: ({ write }) => ({
    buy: write({ run: ({ http, state }) => http.graphql("mutation ($shelf: ID!) { buy(shelf: $shelf) }", state, errors) }),
  }),
  intended,
});
