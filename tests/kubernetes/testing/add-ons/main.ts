/** What a cluster usually gets from images of a registry. The argument is the address of the control plane. */
import { Api } from "./api.ts";
import { serveNames } from "./names.ts";
import { provideVolumes } from "./volumes.ts";

const [address = ""] = process.argv.slice(2);
const api = new Api(address);
serveNames(api, address);
await provideVolumes(api);
