/**
 * The import rules (docs/architecture.md#import-rules). scripts/test/wings.cjs has the order of the folders, and says
 * which are pure. The table below says what else a folder may use. One without a row uses no package and no built-in.
 *
 * - `types`: earlier folders from which only `import type` is allowed.
 * - `npm`: the allowed packages. A new one in a pure folder also needs a record in docs/decisions/.
 * - `node`: the allowed built-in modules, or `'any'`.
 */
const { explaining, folders, presenting, pureFolders } = require('./scripts/test/wings.cjs')

const machine = ['core/state-machine']
/** The code that runs on a node. Its readers know only its types. */
const engine = ['core/raft', 'core/state-machine', 'domain/queries']
const tasks = folders.filter((folder) => folder.startsWith('tasks/'))

// prettier-ignore
const allowed = {
  base: { npm: ['@exodus/bytes', 'fastest-levenshtein', 'p-map', 'pretty-ms', 'undici', 'yaml'],
    node: ['crypto', 'diagnostics_channel', 'fs', 'inspector', 'net', 'os', 'path', 'perf_hooks', 'timers', 'tls', 'v8'] },

  'core/signing': { npm: ['sodium-native', '@noble/curves', '@noble/hashes', 'bcrypt-pbkdf'],
    node: ['crypto', 'fs', 'net', 'path', 'worker_threads'] },

  'domain/kubernetes': { types: machine },
  'domain/deployments': { types: machine },
  'domain/flags': { npm: ['semver'] },
  ...Object.fromEntries(explaining.map((folder) => [folder, { types: machine }])),
  'domain/governance': { types: machine, npm: ['ajv'] },
  'domain/risk': { types: machine, npm: ['yaml', 'parse-duration', 'semver', 'croner', 'ipaddr.js', '@eslint-community/regexpp'] },
  'domain/rollouts': { types: machine },
  'domain/incidents': { types: machine },
  'domain/formats': { types: [...machine, 'domain/queries'], node: ['fs', 'path', 'zlib'],
    npm: ['semver', 'yaml', '@humanwhocodes/momoa', 'dot-properties', 'smol-toml', 'csv-parse', '@exodus/bytes', 'temporal-polyfill'] },
  ...Object.fromEntries(presenting.map((folder) => [folder, { types: engine }])),
  'domain/differences': { types: engine, npm: ['diff'] },

  wire: { types: [...engine, 'core/approval', 'core/audit'], npm: ['protobufjs'] },

  'client/api': { types: engine, npm: ['@grpc/grpc-js', '@noble/curves', 'age-encryption'], node: 'any' },
  'client/replica': { types: engine, node: ['crypto', 'timers', 'v8'] },
  'client/library': { types: engine, npm: ['@openfeature/server-sdk'], node: 'any' },
  'client/login': { npm: ['jose', 'openid-client'] },
  'client/changes': { node: 'any' },

  'server/storage': { types: engine, npm: ['level', 'crc-32'], node: ['fs', 'os', 'path'] },
  'server/node': { types: ['server/storage', 'client/api', 'client/replica', 'client/library'], node: 'any',
    npm: ['@grpc/grpc-js', 'ajv', 'pino', '@secretlint', '@prometheus-io/lezer-promql', '@opentelemetry'] },
  // protobufjs is only for what reflection says (src/server/api/grpc/reflection.ts).
  'server/api': { node: 'any',
    npm: ['@grpc', 'grpc-health-check', 'protobufjs', 'ajv', 'fastify', 'cookie', 'pino', 'prom-client'] },
  'server/start': { npm: ['pino'], node: 'any' },

  ...Object.fromEntries(tasks.map((folder) => [folder, { node: 'any' }])),
  'tasks/provisioning': { npm: ['@peculiar/x509', 'reflect-metadata'], node: 'any' },

  daemons: { npm: ['fastify', '@fastify/cors', 'prom-client', 'ajv', 'asn1js', '@modelcontextprotocol/server',
    '@prometheus-io/lezer-promql'], node: 'any' },
  web: { types: ['server', 'daemons'], npm: ['preact', 'uplot', '@noble/hashes'] },
  cli: { npm: ['commander', 'yaml', 'string-width', 'uqr'], node: 'any' },
}

/** What must be right (docs/internals/core.md). These files import each other by name, so that they load nothing else. */
const core = [
  '^src/core/(signing|approval|audit|state-machine)/',
  '^src/client/api/(proofs|proven-cursor|proven-reads)\\.ts$',
]
/** The folders of the core, and those that explain and read its data. */
const coreAndViews = `^src/(core/signing|core/approval|core/audit|core/state-machine|${explaining.join('|')}|domain/queries)/`

/** The operators' tools. They may run the state machine and read files of any format. */
const tools = '^src/(client/changes|tasks)/'

/** Subfolders that are entered through their own index.ts. */
// prettier-ignore
const inner = Object.entries({
  core: ['signing/ssh', 'audit/receipt'],
  domain: ['kubernetes/comparison'],
  'client/api': ['follow', 'invitations'],
  'server/node': ['config', 'transport', 'tracing'],
  'server/api': ['access', 'answers', 'cluster-health', 'grpc', 'http', 'invitations', 'login', 'metrics', 'reading',
    'replicas', 'review-warnings', 'status-port', 'trials'],
  tasks: ['pull-requests/forge', 'provisioning/launcher'],
  daemons: ['edge', 'file-agent', 'kubernetes/admission', 'kubernetes/apply', 'made-up', 'mcp', 'witness', 'exec', 'trial',
    'check', 'runner', 'sandbox', 'local-port', 'ofrep', 'scrape'],
}).flatMap(([parent, names]) => names.map((name) => `${parent}/${name}`))

const innerDoors = [
  // Our own readers share these. In the client's index, they would be exports of the package for good.
  '^src/client/api/(delivery|joined-folder|open-proofs|proofs|read-token)\\.ts$',
  '^src/client/api/secrets/(sealed-mark|secret-opener)\\.ts$',
  // Every command reads the learned nodes. Through the index it would load all that a reader needs.
  '^src/client/api/follow/kept-nodes\\.ts$',
  // Commands and nodes load this file on demand. Through the index they would load all that composes a change.
  '^src/client/api/client\\.ts$',
  // `exec` and the ports that serve flags need more of the library than the package exports through the index.
  '^src/client/library/(config|open-config)\\.ts$',
  // So does a restore, which compares the caches of replicas with its backup.
  '^src/client/library/cache-file\\.ts$',
  // Every command that signs loads this file on demand. Through the index it would load the whole folder.
  '^src/client/changes/(drill|checking-signer)\\.ts$',
  // The same holds for `get`, which scripts call often.
  '^src/client/changes/adoption-if-known\\.ts$',
  // And for the commands that only read people and rules, or print a difference.
  '^src/client/changes/(governed-documents|path-names)\\.ts$',
  // And for `propose` and `approve`, which rename nothing.
  '^src/tasks/service-lifecycle/(other-name|outdated-parts|prove-parts)\\.ts$',
  // And for `deployments` and `rollback`, which run no gate.
  '^src/tasks/pipeline-gate/(read-record|revoked-images)\\.ts$',
  // The page loads the index of this folder, and cannot write files.
  '^src/tasks/evidence/evidence-folder\\.ts$',
  // The page names these keys too, and the index of their folder loads a node's storage.
  '^src/tasks/provisioning/founder-keys\\.ts$',
  '^src/domain/formats/settings/formats\\.ts$',
  // `exec` loads the YAML parser only for a file that needs it.
  '^src/domain/formats/documents/read-document\\.ts$',
  `^src/(${inner.join('|')})/index\\.ts$`,
  '^src/core/audit/receipt/in-browser\\.ts$',
]
/** These nest and write paths but load no parser, so the library, the page and a node may import them too. */
const settingsTree =
  '^src/domain/formats/settings/(tree|deliver|sealed-parts|several-prefixes|undeliverable|without-parsers)\\.ts$'

/** These are entered through their subfolders, or not at all. */
const withoutIndex = ['base', 'server/api', 'daemons', 'web', 'cli']
const doors = [
  settingsTree,
  `^src/(${folders.filter((folder) => !withoutIndex.includes(folder)).join('|')})/index\\.ts$`,
  // Everything may import these, one by one.
  '^src/base/',
  '^src/server/node/(ports/index|engine/watch-hub)\\.ts$',
  '^src/domain/risk/(rules|secrets)\\.ts$',
  '^src/core/signing/key-file\\.ts$',
  '^src/server/storage/lock-holder\\.ts$',
  '^src/client/api/(in-browser|internal)\\.ts$',
  '^src/domain/risk/models/index\\.ts$',
  ...innerDoors,
]

/** What is bundled, and what it has in the place of packages (scripts/build/bundle.js). */
const bundled = [
  '^src/web/',
  '^src/cli/loader/',
  '^src/cli/receipt/verifier\\.ts$',
  '^src/(core/audit/receipt|client/api)/in-browser\\.ts$',
  '^src/core/signing/in-browser/',
  '^src/core/signing/ed25519-without-sodium\\.ts$',
  '^src/(core/signing/ed25519-library|cli/string-width)\\.d\\.cts$',
]

/** What services import; package.json names them. */
const packaged = ['^src/client/library/']

/** Written by pbjs as `import Long = require("long")`, and never loaded. */
const generatedLong = '^src/wire/generated/'

/** Matches a folder without its `words/`, which has a place of its own. */
const only = (folder) => (folders.includes(`${folder}/words`) ? `${folder}(?!/words/)` : folder)
const anyFolder = folders.map(only).join('|')
const packagesOf = (names) => names.map((name) => `node_modules/(@types/)?${name}(/|$)`)
const builtinsOf = (names) => names.map((name) => `^(node:)?${name}(/|$)`)

function rulesOf(folder, { types = [], npm = [], node = [] } = {}) {
  const from = { path: `^src/${only(folder)}/`, pathNot: generatedLong }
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
      comment: `${folder}/ stands above this folder in scripts/test/wings.cjs, so it must not know it. Hand the thing in from the folder that composes both, or ask whether it lives in the right folder.`,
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
    from: { path: `^src/(${anyFolder})/`, pathNot: [...core, coreAndViews] },
    to: { path: '^src/[^/]+/', pathNot: ['^src/$1/', ...doors] },
  },
  {
    name: 'front-door-outside-the-core',
    comment: 'The core and its views may import single files of the core, and of no other folder.',
    from: { path: coreAndViews },
    to: { path: '^src/[^/]+/', pathNot: ['^src/$1/', ...core, ...doors] },
  },
  {
    name: 'no-folder-without-a-place',
    comment: 'No rule covers that file. Move it, or add its folder to scripts/test/wings.cjs.',
    from: {},
    to: { path: '^src/', pathNot: `^src/(${anyFolder})/` },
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
    from: { path: `^src/((?:${anyFolder})/[^/]+)`, pathNot: core },
    to: { path: `^src/(${inner.join('|')})/`, pathNot: ['^src/$1/', ...innerDoors] },
  },
  {
    name: 'sandbox-knows-no-caller',
    comment:
      'The sandbox runs commands, and knows no plan or change. Hand it what it needs as data.',
    from: { path: '^src/daemons/sandbox/' },
    to: { path: '^src/daemons/[^/]+/', pathNot: '^src/daemons/sandbox/' },
  },
  {
    name: 'jobs-stand-apart',
    comment: 'Only cli/ imports checks and trials. What both need belongs in runner/ or sandbox/.',
    from: { path: '^src/daemons/([^/]+)' },
    to: { path: '^src/daemons/(check|trial)/', pathNot: '^src/daemons/$1/' },
  },
  {
    name: 'only-jobs-use-the-runner',
    comment:
      'The runner handles unapproved changes, which must not reach what installs live values.',
    from: { path: '^src/daemons/', pathNot: '^src/daemons/(runner|check|trial)/' },
    to: { path: '^src/daemons/runner/' },
  },
  {
    name: 'node-ports-only',
    comment: 'The ports of a node see it through the types of src/server/node/ports/.',
    from: { path: '^src/server/(node/transport|api)/' },
    to: { path: '^src/server/node/', pathNot: '^src/server/node/(ports|config|transport)/' },
  },
  {
    name: 'node-index-loads-a-node',
    comment: 'This index loads the whole node. Import node/ports, node/config or node/tracing.',
    from: { pathNot: ['^src/server/start/', '^test/'] },
    to: { path: '^src/server/node/index\\.ts$' },
  },
  {
    name: 'front-door-is-thin',
    comment: 'This file reads the configuration and calls compose.ts; nothing else.',
    from: { path: '^src/server/start/index\\.ts$' },
    to: { path: '^src/', pathNot: '^src/(base|server/node|server/start)/' },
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
    from: {
      path: `^src/(${presenting.join('|')}|client/api|client/replica|client/library|server)/`,
    },
    to: { path: [tools, '^src/domain/formats/'], pathNot: settingsTree },
  },
  {
    name: 'cli-installs-nothing',
    comment:
      'What a replica runs with is decided in client/replica/. A command prints the events of daemons/.',
    from: { path: '^src/cli/' },
    to: { path: '^src/client/replica/' },
  },
  {
    name: 'cluster-folders',
    comment: 'cluster/ drives real nodes as an operator does: by the client and by processes.',
    from: { path: '^cluster/' },
    to: {
      path: '^(src|test)/',
      // signing, audit: the demos forge approvals and logs, which the client must not offer.
      pathNot: [
        '^src/(client/api|client/library|server/node/config|core/signing|core/audit)/index\\.ts$',
        '^src/client/api/invitations/index\\.ts$',
        '^src/core/signing/key-file\\.ts$',
        // Who runs a node that is in the way.
        '^src/server/storage/lock-holder\\.ts$',
        // What the simulated power-cut disk wraps.
        '^src/server/storage/(disk|files|state-store)\\.ts$',
        '^src/base/',
        '^src/tasks/provisioning/(launcher/)?index\\.ts$',
      ],
    },
  },
  {
    name: 'only-the-agent-has-a-socket',
    comment: 'signing/ runs inside apply. Only ssh/agent.ts talks to another process.',
    from: { path: '^src/core/signing/', pathNot: '^src/core/signing/ssh/agent\\.ts$' },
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
    from: { path: '^src/(core/state-machine|domain/queries)/' },
    to: { path: '^src/domain/risk/models/', reachable: true },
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
  forbidden: [...folders.flatMap((folder) => rulesOf(folder, allowed[folder])), ...rulesForAll].map(
    (rule) => ({ severity: 'error', ...rule }),
  ),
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
