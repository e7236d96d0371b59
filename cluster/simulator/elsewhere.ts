/** Many errors of the simulator recommend a real backend. That is no remedy for a definition that cannot run there. */
import { isNodeCommand } from "../services/command.ts";
import type { Launch } from "../services/launch.ts";

/** The last clause of a sentence, or a sentence of its own, that recommends real backends. */
const ADVICE =
  /(, or|;) (use|add) --place (processes|docker)( or --place docker)?| If it cannot do without these, use --place processes\./g;

/** What must change before these nodes can run as processes; "" if nothing is known. */
export function beforeProcesses(launches: readonly Launch[]): string {
  const changes = [
    ...(launches.some(({ exposesLocalhost, commands }) => exposesLocalhost && !commands.every(isNodeCommand))
      ? [
          "replace `exposesLocalhost`, which works there only for Node.js, with `node.listen` and the peers' addresses",
        ]
      : []),
    ...(launches.some(({ daemonizes }) => daemonizes) ? ["let the commands stay in the foreground"] : []),
    ...(launches.some(({ hosts = {} }) => Object.keys(hosts).length > 0)
      ? ["pass the URLs of `hosts` in `env`"]
      : []),
  ];
  return changes.length === 0 ? "" : `Before you can use \`--place processes\`, ${changes.join(", and ")}.`;
}

export function withoutRealBackends(message: string): string {
  return message.replace(ADVICE, "");
}

/** The message. If it recommends a real backend on which these nodes cannot run, it says what must change instead. */
export function advisedFor(launches: readonly Launch[], message: string): string {
  const [changes, rest] = [beforeProcesses(launches), withoutRealBackends(message)];
  if (changes === "" || rest === message) return message;
  return rest.includes(changes) ? rest : `${rest}\nThe definition runs only in the simulator. ${changes}`;
}
