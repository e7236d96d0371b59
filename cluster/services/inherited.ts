/** The few variables of Faultline's own environment that a node gets. Any other may be a secret, which its log would show. */

/** These say where a runtime and its libraries are installed. */
export const OF_RUNTIMES: readonly string[] =
  "LD_LIBRARY_PATH JAVA_HOME CLASSPATH PYTHONPATH PYTHONHOME VIRTUAL_ENV GEM_HOME GEM_PATH DOTNET_ROOT".split(
    " ",
  );

/** The simulator has fixed values in place of these. Yarn's Plug'n'Play finds packages through NODE_OPTIONS. */
const OF_MACHINE = "PATH HOME USER LOGNAME TMPDIR LANG LC_ALL TZ NODE_PATH NODE_OPTIONS".split(" ");

/** By default, the variables that a real process gets. */
export function inheritedVariables(names: readonly string[] = [...OF_MACHINE, ...OF_RUNTIMES]): {
  [name: string]: string;
} {
  return Object.fromEntries(names.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : [])));
}
