// Rules for all JavaScript of the repository: the dashboard, and the tests,
// which run in Node.js. `npm run lint` starts eslint in the folder above.
import js from '@eslint/js';
import globals from 'globals';

// An error is not an answer. A handler must throw, call complain(), or keep the Problem in order to show it.
const reports = ':has(ThrowStatement, CallExpression[callee.name="complain"], :not(MemberExpression) > CallExpression[callee.name="asProblem"])';
const discards = [
  `TryStatement:has(AwaitExpression) > CatchClause:not(${reports})`,
  `CallExpression[callee.property.name="catch"] > .arguments:not(${reports})`,
  `CallExpression[callee.property.name="then"] > .arguments:nth-child(2):not(${reports})`,
  'MemberExpression[object.name="Promise"][property.name=/^(allSettled|any)$/]',
  'TryStatement > .finalizer ReturnStatement',
].map((selector) => ({ selector, message: 'This discards an error. Use find() for a decision, or hint() for decoration.' }));
const ignoredProblems = [
  'MemberExpression[object.callee.name=/^use(Load|Paged)$/][property.name="data"]',
  'VariableDeclarator[init.callee.name=/^use(Load|Paged)$/] > ObjectPattern:not(:has(Property[key.name="problem"]))',
].map((selector) => ({ selector, message: 'This ignores `problem`. Show it, or use useHint() for decoration.' }));
const statusTests = [{
  selector: 'BinaryExpression[operator=/^[=!]==$/][left.property.name="status"][right.raw=/^\\d/]',
  message: 'A proxy can send any status. Test the `code` of the Problem.',
}];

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
    // The modules of lib/ send no requests, and the API explorer shows each response as it is.
    files: ['web/src/**'],
    ignores: ['web/src/lib/**', 'web/src/api/exchange.js'],
    rules: { 'no-restricted-syntax': ['error', ...discards, ...ignoredProblems, ...statusTests] },
  },
  { files: ['web/src/**'], ignores: ['web/src/api/**'], rules: { 'no-restricted-globals': ['error', 'fetch', 'XMLHttpRequest'] } },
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
