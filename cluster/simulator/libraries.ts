/**
 * Loads the libraries that clients and decoders of traffic may use during a simulation. The package otherwise loads
 * them at their first use (see tools/deferred-libraries.ts), when they would see the simulated clock and network.
 */
import "@bufbuild/protobuf";
import "@grpc/grpc-js";
import "yaml";
