import js from "@eslint/js";
import globals from "globals";

const inBrowser = ["ops/console/files/**", "tests/console/benchmark/**"];

export default [
  js.configs.recommended,
  { files: inBrowser, languageOptions: { globals: globals.browser } },
  { ignores: inBrowser, languageOptions: { globals: globals.node } },
];
