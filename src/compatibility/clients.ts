import type { Clients as ClientLinks } from "../../core/cluster.ts";
import type { Clients as ClientFactories } from "../../workloads/clients.ts";

/**
 * Without a type argument, this is the type of the ability `clients` of a {@link Cluster}. `Clients<Options>` is an
 * alias of {@link ClientFactories}. Both were released under this name.
 */
// `Options extends void` would stay undecided for a caller's type parameter, so generic code would not compile. A test of
// the arity is decided at once; the second parameter keeps the compiler from deciding it already here.
export type Clients<Options = void, Nullary = () => void> = ((options: Options) => void) extends Nullary
  ? ClientLinks
  : ClientFactories<Options>;
