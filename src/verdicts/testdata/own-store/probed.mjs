import { variant } from "./variant.mjs";

export default variant({ ready: ({ http }) => http.get("/status") });
