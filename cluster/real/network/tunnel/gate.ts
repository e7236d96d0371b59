/** A program that runs where the nodes can be reached, and carries a distant tester's connections over its standard streams. */
import { stdin, stdout } from "node:process";
import { duplexOf } from "../../duplex.ts";
import { serveConnections } from "./connections.ts";

serveConnections(duplexOf(stdin, stdout));
