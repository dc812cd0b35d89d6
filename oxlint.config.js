import { strictRules } from './scripts/test/strict-rules.js'
import { explaining, pureFolders } from './scripts/test/wings.cjs'

/** Their code must be deterministic: the same input gives the same output on every node and version. */
const pureFiles = [
  ...pureFolders.map((folder) => `src/${folder}/**/*.ts`),
  // Everything that signing/index.ts exports runs inside apply. Only the files in the next list may do I/O.
  'src/core/signing/**/*.ts',
]
const signingWithIo = [
  'src/core/signing/key-file.ts',
  'src/core/signing/sealed-key.ts',
  'src/core/signing/ssh/*.ts',
  'src/core/signing/async-signer.ts',
  'src/core/signing/key-file-access.ts',
  // This stands in for node:crypto in a browser, so it also provides randomness.
  'src/core/signing/in-browser/crypto.ts',
]

/** Files whose job is to read sentences. */
const sentenceReaders = [
  // Our own, which are frozen because logs hold them.
  'src/base/refusals/read-texts.ts',
  'src/base/stored-marks.ts',
  'src/domain/wording/plain-reason.ts',
  // Those of grpc-js and OpenSSL.
  'src/client/api/attempt.ts',
  // Those of a program in a trial.
  'src/daemons/trial/messages.ts',
  // Those of Helm.
  'src/daemons/kubernetes/apply/engines/helm.ts',
]

const handedIn = 'Time, randomness and effects are handed to a pure folder as data or as a port.'

/** Globals that do I/O, or that differ between machines. */
const bannedGlobals = [
  'Date',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'process',
  'console',
  'performance',
  'crypto',
  'fetch',
  'Promise',
  'Intl',
  // Without this one, `globalThis.Date` slips through.
  'globalThis',
].map((name) => ({ name, message: handedIn }))

const localeDependent = [
  'localeCompare',
  'toLocaleString',
  'toLocaleLowerCase',
  'toLocaleUpperCase',
]

/** The results of these differ between builds of V8. */
const inexactMath = [
  'exp',
  'expm1',
  'log',
  'log1p',
  'log2',
  'log10',
  'pow',
  'cbrt',
  'hypot',
  'sin',
  'cos',
  'tan',
  'asin',
  'acos',
  'atan',
  'atan2',
  'sinh',
  'cosh',
  'tanh',
  'asinh',
  'acosh',
  'atanh',
]

const bannedProperties = [
  { object: 'Math', property: 'random', message: handedIn },
  ...localeDependent.map((property) => ({
    property,
    message: 'The result depends on the locale of the machine. Compare by code units.',
  })),
]

const bannedInexact = inexactMath.map((property) => ({
  object: 'Math',
  property,
  message: 'Builds of V8 disagree in the last bit. Use integers, or replicate the result as data.',
}))

/** `...{ a, b }` and `...[a, b]` mean the same as `a, b`, and hide misspelt fields from the compiler. */
const spreadLiterals = [
  'ObjectExpression > SpreadElement > ObjectExpression',
  'SpreadElement > ArrayExpression',
].map((selector) => ({ selector, message: 'Write the items out, without the spread.' }))

const bannedSyntax = [
  ...spreadLiterals,
  { selector: 'ForInStatement', message: 'The order is not stated. Loop over sorted keys.' },
  ...[
    ':function[async=true]',
    'AwaitExpression',
    'ForOfStatement[await=true]',
    'ImportExpression',
    'TSTypeReference[typeName.name="Promise"]',
  ].map((selector) => ({ selector, message: 'A pure folder is synchronous.' })),
]

export default {
  // Without the first slash, a pattern would match folders of that name at any depth.
  ignorePatterns: [
    '/node_modules/',
    '/dist/',
    '/dist.next/',
    '/.tap/',
    '/.countersign/',
    '/site/',
    '/.fuzz/',
    '/.builds/',
    '/src/wire/generated/',
    '/test/fixtures/',
  ],
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript'],
  jsPlugins: [
    './scripts/test/local-rules.js',
    // oxlint has no `no-restricted-syntax` of its own.
    { name: 'eslint-js', specifier: 'oxlint-plugin-eslint' },
  ],
  // Only the rules that are named here run.
  categories: { correctness: 'off' },
  rules: {
    'eslint-js/no-restricted-syntax': ['error', ...spreadLiterals],
    'local/one-assignment': 'error',
  },
  overrides: [
    {
      files: ['**/*.ts', '**/*.tsx'],
      rules: {
        ...strictRules,
        // A new kind of command, event or message must be handled in every switch over those kinds.
        'typescript/switch-exhaustiveness-check': [
          'error',
          { considerDefaultExhaustiveForUnions: true },
        ],
        'typescript/consistent-type-imports': 'error',
        'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
        // Numbers and booleans need no `String()` in a template. An object or undefined there is a bug.
        'typescript/restrict-template-expressions': [
          'error',
          { allowNumber: true, allowBoolean: true },
        ],
        // `while (true)` is the plain form of a loop that ends by return.
        'typescript/no-unnecessary-condition': [
          'error',
          { allowConstantLoopConditions: 'only-allowed-literals' },
        ],
        // An arrow function that returns a void call is easier to read than a block around the call.
        'typescript/no-confusing-void-expression': [
          'error',
          { ignoreArrowShorthand: true, ignoreVoidReturningFunctions: true },
        ],
        // `== null` is the short form of "null or undefined".
        eqeqeq: ['error', 'always', { null: 'ignore' }],
      },
    },
    {
      // The scripts and configuration files are plain JavaScript, because they run before anything is built.
      files: ['**/*.js', '**/*.cjs'],
      rules: {
        eqeqeq: 'error',
        'prefer-const': 'error',
        // Without options, oxlint would let names pass that start with `_`.
        'no-unused-vars': ['error', { vars: 'all' }],
        'no-var': 'error',
      },
    },
    {
      files: ['src/**/*.ts', 'src/**/*.tsx'],
      excludeFiles: sentenceReaders,
      rules: { 'local/no-sentence-matching': 'error' },
    },
    {
      files: pureFiles,
      excludeFiles: signingWithIo,
      rules: {
        'no-restricted-globals': ['error', ...bannedGlobals],
        'no-restricted-properties': ['error', ...bannedProperties],
        'eslint-js/no-restricted-syntax': ['error', ...bannedSyntax],
        'typescript/require-array-sort-compare': ['error', { ignoreStringArrays: false }],
      },
    },
    {
      files: [
        'src/core/state-machine/**/*.ts',
        'src/core/approval/**/*.ts',
        'src/core/audit/**/*.ts',
        'src/core/signing/**/*.ts',
        ...explaining.map((folder) => `src/${folder}/**/*.ts`),
        'src/domain/queries/**/*.ts',
      ],
      excludeFiles: signingWithIo,
      rules: {
        'no-restricted-properties': ['error', ...bannedProperties, ...bannedInexact],
      },
    },
    {
      files: ['test/**/*.ts'],
      rules: {
        // Fakes implement asynchronous interfaces without awaiting anything.
        'typescript/require-await': 'off',
        // In a test, a wrong `!` fails the test, which is the desired result.
        'typescript/no-non-null-assertion': 'off',
      },
    },
  ],
}
