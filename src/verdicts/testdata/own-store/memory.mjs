import { variant } from "./variant.mjs";

export default variant({ durable: false });
