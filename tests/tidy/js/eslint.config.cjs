const {configs} = require("@eslint/js");

const html = "Users' text must stay text: build elements with core/dom.js.";

module.exports = [
  configs.recommended,
  {
    rules: {
      "no-undef": "off", // TypeScript knows the browser's globals
      eqeqeq: "error",
      "max-depth": ["error", 4],
      "max-len": ["error", {code: 120, ignoreStrings: true, ignoreTemplateLiterals: true, ignoreRegExpLiterals: true}],
      "no-eval": "error",
      "no-new-func": "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-properties": [
        "error",
        ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map(property => ({property, message: html})),
      ],
    },
  },
];
