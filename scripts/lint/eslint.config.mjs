// The checks of ./do lint for JavaScript. Paths are relative to the root of the repository.
import js from '@eslint/js';
import globals from 'globals';

export default [
  { files: ['**/*.{js,mjs,cjs}', '**/!(*.*)'] }, // the latter: scripts without an extension
  js.configs.recommended,
  {
    rules: {
      'array-callback-return': 'error',
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-self-compare': 'error',
      'no-throw-literal': 'error',
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', ignoreRestSiblings: true }],
      'no-var': 'error',
      'prefer-const': ['error', { destructuring: 'all' }],
    },
  },
  { ignores: ['web/**', 'examples/*/public/**'], languageOptions: { globals: globals.nodeBuiltin } },
  {
    files: ['web/**'],
    languageOptions: { ecmaVersion: 2023 }, // Safari 16.4
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector: 'ImportExpression:not(CallExpression[callee.name=/^(onDemand|imported)$/] *)',
          message: 'Import through onDemand() or imported(): simultaneous imports fail in WebKit.',
        },
      ],
    },
  },
  // The end-to-end tests pass functions to the browser.
  {
    files: ['web/**', 'examples/*/public/**', 'tests/{e2e,keycloak,webkit,webrtc}/**'],
    languageOptions: { globals: globals.browser },
  },
];
