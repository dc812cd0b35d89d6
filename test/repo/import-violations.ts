/**
 * For each import rule one file that breaks it. The file imports exactly what its rule forbids, so
 * a rule that was switched off by a slip in a regular expression shows as "not reported".
 */
export interface Violation {
  readonly rule: string
  readonly file: string
  readonly content: string
}

const value = (target: string) => `import * as it from '${target}'\nexport const used = it\n`
const type = (target: string) => `import type { T } from '${target}'\nexport type Used = T\n`

/** `import type` of the folder that comes next from the ground up. */
const layers = [
  'base',
  'raft',
  'signing',
  'approval',
  'audit',
  'state-machine',
  'kubernetes',
  'deployments',
  'describe',
  'risk',
  'incidents',
  'queries',
  'wire',
  'storage',
  'formats',
  'review',
  'client',
  'unit',
  'library',
  'changes',
  'auditing',
  'sync',
  'gate',
  'workflows',
  'node',
  'server',
  'provisioning',
  'daemons',
  'web',
  'cli',
]

/** A value import of a folder whose types are allowed. */
const typeRules: Readonly<Record<string, string>> = {
  kubernetes: 'state-machine',
  deployments: 'state-machine',
  describe: 'state-machine',
  risk: 'state-machine',
  incidents: 'state-machine',
  wire: 'raft',
  storage: 'raft',
  formats: 'storage',
  review: 'state-machine',
  client: 'state-machine',
  unit: 'state-machine',
  library: 'state-machine',
  node: 'storage',
  web: 'server',
}

const packageRules: Readonly<Record<string, string>> = {
  base: 'pino',
  review: 'pino',
  changes: 'pino',
  auditing: 'pino',
  sync: 'pino',
  gate: 'pino',
  workflows: 'pino',
  raft: 'pino',
  signing: 'level',
  approval: 'ajv',
  audit: 'level',
  risk: 'pino',
  incidents: 'ajv',
  'state-machine': 'ajv',
  kubernetes: 'yaml',
  deployments: 'yaml',
  describe: 'yaml',
  queries: 'ajv',
  wire: '@grpc/grpc-js',
  storage: 'protobufjs',
  formats: 'commander',
  client: 'commander',
  unit: 'pino',
  library: 'commander',
  node: 'level',
  server: 'level',
  provisioning: 'commander',
  daemons: 'commander',
  web: 'fastify',
  cli: 'level',
}

/** Folders whose row names built-ins one by one, or none. */
const builtinRules: Readonly<Record<string, string>> = {
  review: 'node:fs',
  base: 'node:child_process',
  raft: 'node:crypto',
  signing: 'node:http',
  approval: 'node:fs',
  audit: 'node:path',
  risk: 'node:os',
  incidents: 'node:timers',
  'state-machine': 'node:crypto',
  kubernetes: 'node:child_process',
  deployments: 'node:child_process',
  describe: 'node:fs',
  queries: 'node:timers',
  wire: 'node:fs',
  storage: 'node:net',
  formats: 'node:net',
  unit: 'node:fs',
  web: 'node:fs',
}

const rulesForAll: readonly Violation[] = [
  { rule: 'front-door', file: 'src/node/side.ts', content: value('../raft/inner.js') },
  {
    rule: 'cli-installs-nothing',
    file: 'src/cli/installer.ts',
    content: value('../unit/index.js'),
  },
  {
    rule: 'inner-door',
    file: 'src/node/engine/deep.ts',
    content: value('../transport/stream.js'),
  },
  {
    rule: 'node-ports-only',
    file: 'src/server/grpc/door.ts',
    content: type('../../node/index.js'),
  },
  { rule: 'front-door', file: 'src/server/start/deep.ts', content: value('../../raft/inner.js') },
  { rule: 'node-index-loads-a-node', file: 'src/cli/heavy.ts', content: value('../node/index.js') },
  { rule: 'only-the-node-is-wired', file: 'src/server/other.ts', content: value('./compose.js') },
  {
    rule: 'only-the-node-is-wired',
    file: 'src/server/grpc/starts.ts',
    content: value('../start/parts.js'),
  },
  { rule: 'front-door-is-thin', file: 'src/server/index.ts', content: value('../raft/index.js') },
  { rule: 'nobody-imports-cli', file: 'cluster/talks.ts', content: value('../src/cli/index.js') },
  { rule: 'cluster-folders', file: 'cluster/deep.ts', content: value('../src/raft/index.js') },
  // The image is built without test/.
  { rule: 'cluster-folders', file: 'cluster/tested.ts', content: value('../test/helper.js') },
  {
    rule: 'only-the-agent-has-a-socket',
    file: 'src/signing/socket.ts',
    content: value('node:net'),
  },
  { rule: 'src-stands-alone', file: 'src/node/tested.ts', content: value('../../test/helper.js') },
  { rule: 'src-stands-alone', file: 'src/cli/up.ts', content: value('../../cluster/other.js') },
  {
    rule: 'nobody-imports-cli',
    file: 'src/daemons/mcp/session.ts',
    content: type('../../cli/index.js'),
  },
  {
    rule: 'only-cli-has-a-terminal',
    file: 'src/provisioning/prompt.ts',
    content: value('node:readline'),
  },
  {
    rule: 'library-stays-small',
    file: 'src/client/follow/large.ts',
    content: value('../../sync/index.js'),
  },
  {
    rule: 'library-stays-small',
    file: 'src/client/follow/gated.ts',
    content: value('../../gate/index.js'),
  },
  {
    rule: 'library-stays-small',
    file: 'src/client/reads.ts',
    content: value('../formats/index.js'),
  },
  {
    rule: 'inner-door',
    file: 'src/daemons/witness/deep.ts',
    content: value('../edge/replica.js'),
  },
  {
    rule: 'sandbox-knows-no-caller',
    file: 'src/daemons/sandbox/plan.ts',
    content: value('../file-agent/index.js'),
  },
  {
    rule: 'jobs-stand-apart',
    file: 'src/daemons/check/tried.ts',
    content: value('../trial/index.js'),
  },
  {
    rule: 'only-jobs-use-the-runner',
    file: 'src/daemons/file-agent/open.ts',
    content: value('../runner/index.js'),
  },
  {
    rule: 'generated-stays-inside',
    file: 'src/client/raw.ts',
    content: type('../wire/generated/code.js'),
  },
  { rule: 'core-names-its-files', file: 'src/audit/all.ts', content: value('../signing/index.js') },
  {
    rule: 'front-door-outside-the-core',
    file: 'src/queries/deep.ts',
    content: value('../raft/inner.js'),
  },
  // risk -> signing's side door -> fs: each step is one import, the reach is what counts.
  { rule: 'pure-stays-pure', file: 'src/risk/reach.ts', content: value('../signing/key-file.js') },
  {
    rule: 'apply-runs-no-model',
    file: 'src/queries/models.ts',
    content: value('../risk/through.js'),
  },
  { rule: 'dead-file', file: 'src/storage/forgotten.ts', content: 'export const used = 1\n' },
  { rule: 'no-cycles', file: 'src/wire/egg.ts', content: value('./hen.js') },
  { rule: 'no-unresolved', file: 'src/wire/lost.ts', content: value('./nowhere.js') },
]

export const violations: readonly Violation[] = [
  ...layers.slice(0, -1).map((folder, n) => ({
    rule: `${folder}-layer`,
    file: `src/${folder}/layer.ts`,
    content: type(`../${layers[n + 1] ?? ''}/index.js`),
  })),
  ...Object.entries(typeRules).map(([folder, target]) => ({
    rule: `${folder}-types-only`,
    file: `src/${folder}/types-only.ts`,
    content: value(`../${target}/index.js`),
  })),
  ...Object.entries(packageRules).map(([folder, name]) => ({
    rule: `${folder}-npm`,
    file: `src/${folder}/npm.ts`,
    content: value(name),
  })),
  ...Object.entries(builtinRules).map(([folder, name]) => ({
    rule: `${folder}-node`,
    file: `src/${folder}/builtin.ts`,
    content: value(name),
  })),
  ...rulesForAll,
]

/** What the violations import: innocent files, so that each import resolves. */
export const bystanders: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    layers.map((folder) => [`src/${folder}/index.ts`, 'export type T = 1\nexport const t = 1\n']),
  ),
  'src/server/compose.ts': 'export const used = 1\n',
  'src/server/start/parts.ts': 'export const used = 1\n',
  'src/cli/main.ts': 'export const used = 1\n',
  'src/raft/inner.ts': 'export const used = 1\n',
  'src/node/transport/stream.ts': 'export const used = 1\n',
  'src/signing/key-file.ts': value('node:fs'),
  'src/risk/through.ts': value('./models/index.js'),
  'src/risk/models/index.ts': 'export const used = 1\n',
  'src/wire/generated/code.ts': 'export type T = 1\n',
  'src/wire/hen.ts': value('./egg.js'),
  'src/daemons/edge/replica.ts': 'export const used = 1\n',
  'src/daemons/file-agent/index.ts': 'export const used = 1\n',
  'src/daemons/runner/index.ts': 'export const used = 1\n',
  'src/daemons/trial/index.ts': 'export const used = 1\n',
  'cluster/other.ts': 'export const used = 1\n',
  'test/helper.ts': 'export const used = 1\n',
}
