/** The ability to stall a node's clients, as a type of its own. */
import type { Abilities, Clients, LinkHandle } from "faultline";

export const stall = (clients: Clients): Promise<LinkHandle> => clients.stall("n1");

export const clientsOf = (abilities: Abilities): Clients | undefined => abilities.clients;

class Harmless implements Clients {
  stall = async (): Promise<LinkHandle> => ({ heal: async () => ({}) });
}

export const harmless = (abilities: Abilities): Abilities => ({ ...abilities, clients: new Harmless() });
