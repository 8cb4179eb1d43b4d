// For `.ci/page`, which runs eslint in the root of the repository.

import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: 'error', 'prefer-const': 'error' } },
  { files: ['crates/market/tests/**'], languageOptions: { globals: globals.node } },
];
