module.exports = require("./common.cjs");
module.exports["hid" + "den"] = 1;
