/** An API that is deployed already: the system has clients, and no nodes. */
import { defineSystem } from "faultline";

export default defineSystem({
  name: "shop",
  attached: {
    endpoints: [{ env: "SHOP_URL" }],
    headers: { authorization: { env: "SHOP_AUTHORIZATION" } },
    commands: { cleanup: "./delete-items {{ namespace }}" },
  },
  clients: {
    register: ({ http }) => ({
      read: (key) => http.get(`/items/${key}`, { results: { 404: null } }),
      write: (key, value) => http.put(`/items/${key}`, value),
    }),
  },
});
