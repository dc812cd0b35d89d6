/**
 * The import rules (docs/architecture.md). The table has one row for each folder of src/, lowest layer first. A folder
 * may import only from the rows before its own. The rules are generated from the rows:
 *
 * - `pure`: the folder reaches no clock, disk, network or process, even through other folders.
 * - `types`: earlier folders from which only `import type` is allowed.
 * - `npm`: the allowed packages. A new one in a pure folder also needs a record in docs/decisions/.
 * - `node`: the allowed built-in modules, or `'any'`.
 */
const layers = {
  base: {
    npm: ['fastest-levenshtein', 'undici'],
    node: [
      'crypto',
      'diagnostics_channel',
      'fs',
      'inspector',
      'net',
      'os',
      'path',
      'perf_hooks',
      'timers',
      'tls',
      'v8',
    ],
  },
  raft: { pure: true },
  signing: {
    npm: ['sodium-native', '@noble/curves', '@noble/hashes', 'bcrypt-pbkdf'],
    node: ['crypto', 'fs', 'net', 'path', 'worker_threads'],
  },
  approval: { pure: true },
  audit: { pure: true },
  'state-machine': { pure: true },
  kubernetes: { pure: true, types: ['state-machine'] },
  deployments: { pure: true, types: ['state-machine'] },
  describe: { pure: true, types: ['state-machine'], npm: ['ajv'] },
  risk: {
    pure: true,
    types: ['state-machine'],
    npm: ['yaml', 'parse-duration', 'semver', 'croner', 'ipaddr.js', '@eslint-community/regexpp'],
  },
  incidents: { pure: true, types: ['state-machine'] },
  queries: { pure: true },
  wire: { types: ['raft', 'approval', 'audit', 'state-machine', 'queries'], npm: ['protobufjs'] },
  storage: {
    types: ['raft', 'state-machine', 'queries'],
    npm: ['level', 'crc-32'],
    node: ['fs', 'os', 'path'],
  },
  formats: {
    types: ['wire', 'storage', 'state-machine', 'queries'],
    npm: ['yaml', '@humanwhocodes/momoa', 'dot-properties', 'smol-toml', 'csv-parse'],
    node: ['fs', 'path', 'zlib'],
  },
  review: { pure: true, types: ['raft', 'state-machine', 'queries', 'storage'], npm: ['diff'] },
  client: {
    types: ['raft', 'state-machine', 'queries', 'storage'],
    npm: ['@grpc/grpc-js', '@noble/curves', 'age-encryption'],
    node: 'any',
  },
  unit: { types: ['raft', 'state-machine', 'queries', 'storage'], node: ['crypto', 'timers'] },
  library: {
    types: ['raft', 'state-machine', 'queries', 'storage'],
    npm: ['@openfeature/server-sdk'],
    node: 'any',
  },
  changes: { node: 'any' },
  auditing: { node: 'any' },
  sync: { node: 'any' },
  gate: { node: 'any' },
  workflows: { node: 'any' },
  node: {
    types: ['storage', 'client', 'unit', 'library'],
    npm: ['@grpc/grpc-js', 'pino', '@secretlint', '@prometheus-io/lezer-promql', '@opentelemetry'],
    node: 'any',
  },
  server: {
    npm: [
      '@grpc/grpc-js',
      'grpc-health-check',
      '@grpc/reflection',
      '@grpc/proto-loader',
      // Only for what reflection says (src/server/grpc/reflection.ts).
      'protobufjs',
      'ajv',
      'fastify',
      'pino',
      'prom-client',
    ],
    node: 'any',
  },
  provisioning: { npm: ['@peculiar/x509', 'reflect-metadata'], node: 'any' },
  daemons: { npm: ['fastify', 'prom-client', 'ajv', '@modelcontextprotocol/server'], node: 'any' },
  web: {
    types: ['storage', 'node', 'server', 'formats', 'provisioning', 'daemons'],
    npm: ['preact', 'uplot', '@noble/hashes'],
  },
  cli: { npm: ['commander', 'yaml', 'string-width', 'uqr'], node: 'any' },
}

/** What must be right (docs/internals/core.md). These files import each other by name, so that they load nothing else. */
const core = [
  '^src/(signing|approval|audit|state-machine)/',
  '^src/client/(proofs|proven-cursor|proven-reads)\\.ts$',
]
/** The folders of the core, and the two that explain and read its data. */
const coreAndViews = '^src/(signing|approval|audit|state-machine|describe|queries)/'

/** The folders of the operators' tools. They may run the state machine and read files of any format. */
const tools = '^src/(changes|auditing|sync|gate|workflows)/'

/** Subfolders that are entered through their own index.ts. */
const inner = [
  'auditing/evidence',
  'workflows/exposure',
  'workflows/federation',
  'workflows/lifecycle',
  'workflows/people',
  'workflows/pull-requests',
  'workflows/pull-requests/forge',
  'provisioning/launcher',
  'daemons/edge',
  'daemons/file-agent',
  'daemons/kubernetes/admission',
  'daemons/kubernetes/apply',
  'daemons/made-up',
  'daemons/mcp',
  'daemons/witness',
  'daemons/exec',
  'daemons/trial',
  'daemons/trial/sandbox',
  'signing/ssh',
  'audit/receipt',
  'kubernetes/comparison',
  'client/follow',
  'client/invitations',
  'node/config',
  'node/transport',
  'node/tracing',
  'server/access',
  'server/admin',
  'server/grpc',
  'server/http',
  'server/reading',
  'server/invitations',
  'server/maintenance',
  'server/reports',
  'server/trials',
]

const innerDoors = [
  // Our own readers share these. In the client's index, they would be exports of the package for good.
  '^src/client/(delivery|held-sealed|joined-folder|proofs|read-token|secret-opener)\\.ts$',
  // Every command reads the learned nodes. Through the index it would load all that a reader needs.
  '^src/client/follow/kept-nodes\\.ts$',
  // Commands and nodes load this file on demand. Through the index they would load all that composes a change.
  '^src/client/client\\.ts$',
  // `exec` needs more of the library than the package exports through the index.
  '^src/library/open-config\\.ts$',
  // Every command that signs loads this file on demand. Through the index it would load the whole folder.
  '^src/changes/drill\\.ts$',
  // The same holds for `get`, which scripts call often.
  '^src/changes/adoption-if-known\\.ts$',
  // And for the commands that only read people and rules, or print a difference.
  '^src/changes/(governed-documents|path-names)\\.ts$',
  // And for `propose` and `approve`, which rename nothing.
  '^src/workflows/lifecycle/(other-name|outdated-parts|prove-parts)\\.ts$',
  // And for `deployments` and `rollback`, which run no gate.
  '^src/gate/(read-record|revoked-images)\\.ts$',
  '^src/formats/settings/formats\\.ts$',
  // `exec` loads the YAML parser only for a file that needs it.
  '^src/formats/documents/read-document\\.ts$',
  `^src/(${inner.join('|')})/index\\.ts$`,
  '^src/audit/receipt/in-browser\\.ts$',
]
/** These nest and write paths but load no parser, so the library, the page and a node may import them too. */
const settingsTree =
  '^src/formats/settings/(tree|deliver|sealed-parts|several-prefixes|undeliverable|without-parsers)\\.ts$'
/** The page makes and verifies evidence too. */
const evidence = '^src/auditing/evidence/index\\.ts$'
const doors = [
  settingsTree,
  '^src/[^/]+/index\\.ts$',
  // Everything may import these, one by one.
  '^src/base/',
  '^src/node/(ports/index|engine/watch-hub)\\.ts$',
  '^src/risk/rules\\.ts$',
  '^src/signing/key-file\\.ts$',
  '^src/storage/lock-holder\\.ts$',
  '^src/client/(in-browser|internal)\\.ts$',
  '^src/(risk|incidents)/models/index\\.ts$',
  ...innerDoors,
]

/** A node is assembled here. Only these files and src/server/index.ts import src/node/index.ts. */
const compose = '^src/server/(compose\\.ts$|start/)'
const wiring = '^src/server/((compose|index)\\.ts$|start/)'

/** What is bundled, and what it has in the place of packages (scripts/build/bundle.js). */
const bundled = [
  '^src/web/',
  '^src/cli/loader/',
  '^src/cli/receipt/verifier\\.ts$',
  '^src/(audit/receipt|client)/in-browser\\.ts$',
  '^src/signing/in-browser/',
  '^src/signing/ed25519-without-sodium\\.ts$',
  '^src/(signing/ed25519-library|cli/string-width)\\.d\\.cts$',
]

/** What services import; package.json names them. */
const packaged = ['^src/library/']

/** Written by pbjs as `import Long = require("long")`, and never loaded. */
const generatedLong = '^src/wire/generated/'

const folders = Object.keys(layers)
const pureFolders = [...folders.filter((folder) => layers[folder].pure), 'unit/decision']
const packagesOf = (names) => names.map((name) => `node_modules/(@types/)?${name}(/|$)`)
const builtinsOf = (names) => names.map((name) => `^(node:)?${name}(/|$)`)

function rulesOf(folder, { types = [], npm = [], node = [] }) {
  const from = { path: `^src/${folder}/`, pathNot: generatedLong }
  const below = folders.slice(folders.indexOf(folder) + 1)
  const rules = [
    {
      name: `${folder}-npm`,
      comment: `The row of ${folder}/ does not name this package. Use it in the folder whose business it is.`,
      from,
      to: { path: 'node_modules/', pathNot: packagesOf(npm) },
    },
  ]
  if (below.length > 0) {
    rules.push({
      name: `${folder}-layer`,
      comment: `${folder}/ stands above this folder in the table of .dependency-cruiser.cjs, so it must not know it. Hand the thing in from the folder that composes both, or ask whether it lives in the right folder.`,
      from,
      to: { path: `^src/(${below.join('|')})/` },
    })
  }
  if (types.length > 0) {
    rules.push({
      name: `${folder}-types-only`,
      comment: `${folder}/ may only \`import type\` from this folder: its code is handed in.`,
      from,
      to: { path: `^src/(${types.join('|')})/`, dependencyTypesNot: ['type-only'] },
    })
  }
  if (node !== 'any') {
    rules.push({
      name: `${folder}-node`,
      comment: `The row of ${folder}/ does not name this built-in. Hand in what it gives, as data or as a port.`,
      from,
      to: { dependencyTypes: ['core'], pathNot: builtinsOf(node) },
    })
  }
  return rules
}

const rulesForAll = [
  {
    name: 'front-door',
    comment: 'A folder is entered by its index.ts (or a named side door). Export it there.',
    from: { path: '^src/([^/]+)/', pathNot: [...core, coreAndViews] },
    to: { path: '^src/[^/]+/', pathNot: ['^src/$1/', ...doors] },
  },
  {
    name: 'front-door-outside-the-core',
    comment: 'The core and its views may import single files of the core, and of no other folder.',
    from: { path: coreAndViews },
    to: { path: '^src/[^/]+/', pathNot: ['^src/$1/', ...core, ...doors] },
  },
  {
    name: 'core-names-its-files',
    comment: 'An index.ts loads its whole folder. Import the file that has what you need.',
    from: { path: core },
    to: { path: '/index\\.ts$', pathNot: 'node_modules/', dependencyTypesNot: ['type-only'] },
  },
  {
    name: 'inner-door',
    comment: 'This folder has an index.ts of its own. Export it there.',
    from: { path: '^src/([^/]+/[^/]+)', pathNot: core },
    to: { path: `^src/(${inner.join('|')})/`, pathNot: ['^src/$1/', ...innerDoors] },
  },
  {
    name: 'node-ports-only',
    comment: 'The ports of a node see it through the types of src/node/ports/.',
    from: { path: '^src/(node/transport|server/[^/]+)/', pathNot: wiring },
    to: { path: '^src/node/', pathNot: '^src/node/(ports|config|transport)/' },
  },
  {
    name: 'node-index-loads-a-node',
    comment:
      'src/node/index.ts loads the whole node. Import node/ports, node/config or node/tracing.',
    from: { pathNot: [wiring, '^test/'] },
    to: { path: '^src/node/index\\.ts$' },
  },
  {
    name: 'only-the-node-is-wired',
    comment: 'Only src/server/index.ts calls compose.ts and start/. Call runNode() instead.',
    from: { pathNot: [wiring, '^test/'] },
    to: { path: compose },
  },
  {
    name: 'front-door-is-thin',
    comment: 'src/server/index.ts reads the configuration and calls compose.ts; nothing else.',
    from: { path: '^src/server/index\\.ts$' },
    to: { path: '^src/', pathNot: ['^src/(base|node)/', '^src/server/[^/]+\\.ts$', compose] },
  },
  {
    name: 'nobody-imports-cli',
    comment: 'The command line uses the others, never the reverse.',
    from: { pathNot: ['^src/cli/', '^test/'] },
    to: { path: '^src/cli/' },
  },
  {
    name: 'only-cli-has-a-terminal',
    comment: 'Prompts and terminal output belong in cli/. Return data, or take a callback.',
    from: { path: '^src/', pathNot: '^src/cli/' },
    to: { path: builtinsOf(['readline', 'tty']) },
  },
  {
    name: 'library-stays-small',
    comment: "The library that services install must not depend on the operators' tools.",
    from: { path: '^src/(review|client|unit|library|web|node|server)/' },
    to: { path: [tools, '^src/formats/'], pathNot: [settingsTree, evidence] },
  },
  {
    name: 'cli-installs-nothing',
    comment: 'What a unit runs with is decided in unit/. A command prints the events of daemons/.',
    from: { path: '^src/cli/' },
    to: { path: '^src/unit/' },
  },
  {
    name: 'cluster-folders',
    comment: 'cluster/ drives real nodes as an operator does: by the client and by processes.',
    from: { path: '^cluster/' },
    to: {
      path: '^(src|test)/',
      // signing, audit: the demos forge approvals and logs, which the client must not offer.
      pathNot: [
        '^src/(client|library|node/config|signing|audit)/index\\.ts$',
        '^src/signing/key-file\\.ts$',
        // Who runs a node that is in the way.
        '^src/storage/lock-holder\\.ts$',
        // What the simulated power-cut disk wraps.
        '^src/storage/(disk|files|state-store)\\.ts$',
        '^src/base/',
        '^src/provisioning/(launcher/)?index\\.ts$',
      ],
    },
  },
  {
    name: 'only-the-agent-has-a-socket',
    comment: 'signing/ runs inside apply. Only ssh/agent.ts talks to another process.',
    from: { path: '^src/signing/', pathNot: '^src/signing/ssh/agent\\.ts$' },
    to: { path: builtinsOf(['net']) },
  },
  {
    name: 'src-stands-alone',
    comment: 'Everything that ships is in src/, so src/ imports nothing from the other folders.',
    from: { path: '^src/' },
    to: { path: '^(cluster|scripts|test)/' },
  },
  {
    name: 'generated-stays-inside',
    comment: 'Generated classes stay in wire/. Use the domain types; the codec of wire/ maps them.',
    from: { path: '^(src|cluster)/', pathNot: '^src/wire/' },
    to: { path: '^src/wire/generated/' },
  },
  {
    name: 'pure-stays-pure',
    comment:
      'A pure folder reaches the world through this. Hand the thing in as data or as a port.',
    from: { path: `^src/(${pureFolders.join('|')})/` },
    to: { path: '^(node:)?[a-z0-9_/]+$', pathNot: '^(node:)?crypto$', reachable: true },
  },
  {
    name: 'apply-runs-no-model',
    comment: 'Floating point differs between builds: results of models are replicated as data.',
    from: { path: '^src/(state-machine|queries)/' },
    to: { path: '^src/(risk|incidents)/models/', reachable: true },
  },
  {
    name: 'dead-file',
    comment: 'No entry reaches this file. Use it or delete it.',
    from: { path: '^(src/cli/main|cluster/(start|health|.*/main|testing/harness/.*))\\.ts$' },
    to: {
      path: '^src/.*\\.ts$',
      pathNot: ['\\.d\\.ts$', '^src/cli/(portable-)?main\\.ts$', ...bundled, ...packaged],
      reachable: false,
    },
  },
  {
    name: 'no-cycles',
    comment: 'Two files that need each other are one thing, or a third is missing.',
    from: {},
    to: { circular: true },
  },
  {
    name: 'no-unresolved',
    comment: 'The import cannot be resolved.',
    from: { pathNot: generatedLong },
    to: { couldNotResolve: true },
  },
]

module.exports = {
  forbidden: [
    ...Object.entries(layers).flatMap(([folder, row]) => rulesOf(folder, row)),
    ...rulesForAll,
  ].map((rule) => ({ severity: 'error', ...rule })),
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: ['^test/fixtures/', '^dist'] },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
    },
  },
}
