/** Backups of real nodes, which commands of this machine save and restore. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import type { BackupStore } from "../../services/admin/restore.ts";
import type { Command } from "../../services/program.ts";
import { environmentOf } from "../host/mark.ts";
import type { Nodes } from "./nodes.ts";

export function backupStoreOf(nodes: Nodes): BackupStore {
  const { machines } = nodes;
  const saved = (): string => join(machines.scratch, "saved");
  const execute = ([file, ...words]: Command): Promise<unknown> =>
    promisify(execFile)(String(file), words.map(String), { env: environmentOf(machines.mark) });
  return {
    async save(_, command) {
      fs.rmSync(saved(), { force: true });
      const save = command(saved()).map(String);
      await execute((await machines.reachFrom?.(save)) ?? save);
      return fs.statSync(saved()).size;
    },
    async restore(node, command) {
      await nodes.journals?.end("restore from a backup");
      const directory = join(machines.scratch, `restored-${node}`);
      for (const [path, text] of Object.entries(nodes.launch(node).files)) {
        fs.mkdirSync(dirname(join(directory, path)), { recursive: true });
        fs.writeFileSync(join(directory, path), text);
      }
      await execute(command(saved(), directory));
      await nodes.endDiskFaults(node);
      await machines.storage(node).replace(directory);
      fs.rmSync(directory, { recursive: true, force: true });
    },
  };
}
