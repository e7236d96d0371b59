/** The commands for a cluster that is up, as both helps list them. */
export const USAGE: readonly string[] = [
  "  [fault] NAME [TARGET] [FIELD=VALUE...]  inject a fault, as in: partition leader, or: kill n2",
  "  heal [NAME]                             heal all faults, or those of one name",
  "  status                                  show the endpoints, the roles and the faults in force",
  "  logs NODE [--follow]                    show the end of a node's log, and follow it",
  "  help                                    list these commands, and the cluster's faults",
  "  down                                    remove the cluster",
];
