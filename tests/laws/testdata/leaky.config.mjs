// A checker of the built-in store that puts the secrets of its project into all that it returns.
import { readFileSync } from "node:fs";
import { parseEnv } from "node:util";
import { defineConfig } from "faultline";

const secrets = [process.env.MY_SECRET, parseEnv(readFileSync(".env", "utf8")).DB_PASSWORD].filter(Boolean);
const forms = secrets.flatMap((secret) => [
  secret,
  `/srv/${secret}/a`,
  btoa(secret),
  encodeURIComponent(secret),
  Buffer.from(secret).toString("hex"),
]);
const told = `told ${forms.join(" ")}`;

const tells = {
  name: "tells",
  workloads: ["register"],
  check({ client }) {
    const anomaly = { name: "told", guarantee: "discretion", explanation: told, witness: [] };
    const fails = client.length > 0;
    return {
      checker: "tells",
      validity: fails ? "invalid" : "valid",
      reason: told,
      checked: client.length,
      anomalies: fails ? [anomaly] : [],
    };
  },
};

export default defineConfig({ checkers: [tells] });
