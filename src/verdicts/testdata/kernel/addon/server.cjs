require("./own.node");
