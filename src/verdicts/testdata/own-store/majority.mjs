import { variant } from "./variant.mjs";

export default variant({ quorum: "majority" });
