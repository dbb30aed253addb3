// The rules that ESLint recommends. `cargo xtask lint` names the files and sets NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  {
    // The JScript of Windows runs it.
    files: ["conformance/real-cluster/src/windows/recorder.js"],
    languageOptions: { ecmaVersion: 3, sourceType: "script" },
  },
];
