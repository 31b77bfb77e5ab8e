// Rules for all JavaScript of the repository: the dashboard, and the tests,
// which run in Node.js. `npm run lint` starts eslint in the folder above.
import js from '@eslint/js';
import globals from 'globals';

export default [
  { ignores: ['build*/', '**/node_modules/', 'web/dist/'] },
  { linterOptions: { reportUnusedDisableDirectives: 'error' } },
  js.configs.recommended,
  {
    rules: {
      'array-callback-return': 'error',
      'consistent-return': 'error',
      eqeqeq: ['error', 'always', { null: 'ignore' }], // `== null`: null or undefined
      'no-constructor-return': 'error',
      'no-implicit-globals': 'error',
      'no-return-assign': 'error',
      'no-self-compare': 'error',
      'no-shadow': 'error',
      'no-throw-literal': 'error',
      'no-unreachable-loop': 'error',
      'no-unused-expressions': 'error',
      'no-use-before-define': ['error', { functions: false, variables: false }],
      'no-useless-assignment': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      radix: 'error',
    },
  },
  { files: ['web/src/**'], languageOptions: { globals: globals.browser } },
  {
    files: ['web/*.js', 'web/*.mjs', 'tests/**'],
    languageOptions: { globals: globals.node },
  },
  {
    // Functions in these files are sent to a browser and run there.
    files: ['tests/node/browser/*', 'tests/node/lib/{browser,user}.mjs', 'tests/bench/{fleet_growth,map_input,page}.mjs'],
    languageOptions: { globals: globals.browser },
  },
  {
    // The output of the client is searched for escape sequences.
    files: ['tests/node/cli/*'],
    rules: { 'no-control-regex': 'off' },
  },
];
