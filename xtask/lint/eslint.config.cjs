// The rules that ESLint recommends. `cargo xtask lint` names the files and sets NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  {
    // The page's scripts are joined into one. ESLint sees each alone; tsc finds unknown names.
    files: ["lab/page/web/*.js"],
    languageOptions: { sourceType: "script" },
    rules: { "no-undef": "off", "no-unused-vars": ["error", { vars: "local" }] },
  },
  {
    // The JScript of Windows runs it.
    files: ["conformance/remote/src/windows/recorder.js"],
    languageOptions: { ecmaVersion: 3, sourceType: "script" },
  },
];
