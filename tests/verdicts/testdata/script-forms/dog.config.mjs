import { defineConfig, defineSystem } from "faultline";

const register = ({ http }) => ({
  read: async (key) => (await http.get(`/${key}`)).value,
  write: (key, value) => http.put(`/${key}/${value}`),
});
const dog = { name: "dog", defaults: { place: "simulated" }, compose: "compose.yaml", clients: { register } };

export default defineConfig({ systems: [defineSystem(dog)] });
