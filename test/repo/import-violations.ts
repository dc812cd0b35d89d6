/**
 * For each import rule one file that breaks it. The file imports exactly what its rule forbids, so
 * a rule that was switched off by a slip in a regular expression shows as "not reported".
 */
import path from 'node:path'
import { explaining, folders, presenting } from './runner-scripts.js'

export interface Violation {
  readonly rule: string
  readonly file: string
  readonly content: string
}

/** A target that ends in `.js` is a path from the root. Any other is a package or a built-in. */
const specifierOf = (file: string, target: string): string =>
  target.endsWith('.js') ? `./${path.posix.relative(path.posix.dirname(file), target)}` : target

const importing = (file: string, target: string): string =>
  `import * as it from '${specifierOf(file, target)}'\nexport const used = it\n`

const value = (rule: string, file: string, target: string): Violation => ({
  rule,
  file,
  content: importing(file, target),
})

const type = (rule: string, file: string, target: string): Violation => ({
  rule,
  file,
  content: `import type { T } from '${specifierOf(file, target)}'\nexport type Used = T\n`,
})

const innocent = 'export type T = 1\nexport const used = 1\n'

const inWords = (target: string): Record<string, string> =>
  Object.fromEntries([...explaining, ...presenting].map((folder) => [folder, target]))

/** A value import of a folder whose types are allowed. */
const typeRules: Readonly<Record<string, string>> = {
  'client/api': 'core/state-machine',
  'client/library': 'core/state-machine',
  'client/replica': 'core/state-machine',
  'domain/deployments': 'core/state-machine',
  'domain/formats': 'domain/queries',
  'domain/incidents': 'core/state-machine',
  'domain/kubernetes': 'core/state-machine',
  'domain/risk': 'core/state-machine',
  'domain/rollouts': 'core/state-machine',
  ...inWords('core/state-machine'),
  'server/node': 'server/storage',
  'server/storage': 'core/raft',
  web: 'server/api',
  wire: 'core/raft',
}

const packageRules: Readonly<Record<string, string>> = {
  base: 'pino',
  cli: 'level',
  'client/api': 'commander',
  'client/changes': 'pino',
  'client/library': 'commander',
  'client/login': 'pino',
  'client/replica': 'pino',
  'core/approval': 'ajv',
  'core/audit': 'level',
  'core/raft': 'pino',
  'core/signing': 'level',
  'core/state-machine': 'ajv',
  daemons: 'commander',
  'domain/deployments': 'yaml',
  'domain/flags': 'yaml',
  'domain/formats': 'commander',
  'domain/incidents': 'ajv',
  'domain/kubernetes': 'yaml',
  'domain/queries': 'ajv',
  'domain/risk': 'pino',
  'domain/rollouts': 'ajv',
  ...inWords('pino'),
  'server/api': 'level',
  'server/node': 'level',
  'server/start': 'fastify',
  'server/storage': 'protobufjs',
  'tasks/backups': 'pino',
  'tasks/evidence': 'pino',
  'tasks/federation': 'pino',
  'tasks/file-sync': 'pino',
  'tasks/people': 'pino',
  'tasks/pipeline-gate': 'pino',
  'tasks/provisioning': 'commander',
  'tasks/pull-requests': 'pino',
  'tasks/secret-exposure': 'pino',
  'tasks/service-lifecycle': 'pino',
  'tasks/verify-log': 'pino',
  web: 'fastify',
  wire: '@grpc/grpc-js',
}

/** Folders whose row names built-ins one by one, or none. */
const builtinRules: Readonly<Record<string, string>> = {
  base: 'node:child_process',
  'client/login': 'node:fs',
  'client/replica': 'node:fs',
  'core/approval': 'node:fs',
  'core/audit': 'node:path',
  'core/raft': 'node:crypto',
  'core/signing': 'node:http',
  'core/state-machine': 'node:crypto',
  'domain/deployments': 'node:child_process',
  'domain/flags': 'node:crypto',
  'domain/formats': 'node:net',
  'domain/incidents': 'node:timers',
  'domain/kubernetes': 'node:child_process',
  'domain/queries': 'node:timers',
  'domain/risk': 'node:os',
  'domain/rollouts': 'node:timers',
  ...inWords('node:fs'),
  'server/storage': 'node:net',
  web: 'node:fs',
  wire: 'node:fs',
}

// prettier-ignore
const rulesForAll: readonly Violation[] = [
  value('front-door', 'src/server/node/side.ts', 'src/core/raft/inner.js'),
  value('cli-installs-nothing', 'src/cli/installer.ts', 'src/client/replica/index.js'),
  value('inner-door', 'src/server/node/engine/deep.ts', 'src/server/node/transport/stream.js'),
  type('node-ports-only', 'src/server/api/grpc/door.ts', 'src/server/node/index.js'),
  value('front-door', 'src/server/start/deep.ts', 'src/core/raft/inner.js'),
  value('node-index-loads-a-node', 'src/cli/heavy.ts', 'src/server/node/index.js'),
  value('front-door-is-thin', 'src/server/start/index.ts', 'src/core/raft/index.js'),
  value('nobody-imports-cli', 'cluster/talks.ts', 'src/cli/index.js'),
  value('cluster-folders', 'cluster/deep.ts', 'src/core/raft/index.js'),
  // The image is built without test/.
  value('cluster-folders', 'cluster/tested.ts', 'test/helper.js'),
  value('only-the-agent-has-a-socket', 'src/core/signing/socket.ts', 'node:net'),
  value('src-stands-alone', 'src/server/node/tested.ts', 'test/helper.js'),
  value('src-stands-alone', 'src/cli/up.ts', 'cluster/other.js'),
  type('nobody-imports-cli', 'src/daemons/mcp/session.ts', 'src/cli/index.js'),
  value('only-cli-has-a-terminal', 'src/tasks/provisioning/prompt.ts', 'node:readline'),
  value('library-stays-small', 'src/client/api/follow/large.ts', 'src/tasks/file-sync/index.js'),
  value('library-stays-small', 'src/client/api/follow/gated.ts', 'src/tasks/pipeline-gate/index.js'),
  value('library-stays-small', 'src/client/api/reads.ts', 'src/domain/formats/index.js'),
  value('inner-door', 'src/daemons/witness/deep.ts', 'src/daemons/edge/edge-data.js'),
  value('sandbox-knows-no-caller', 'src/daemons/sandbox/plan.ts', 'src/daemons/file-agent/index.js'),
  value('jobs-stand-apart', 'src/daemons/check/tried.ts', 'src/daemons/trial/index.js'),
  value('only-jobs-use-the-runner', 'src/daemons/file-agent/open.ts', 'src/daemons/runner/index.js'),
  type('generated-stays-inside', 'src/client/api/raw.ts', 'src/wire/generated/code.js'),
  value('core-names-its-files', 'src/core/audit/all.ts', 'src/core/signing/index.js'),
  value('front-door-outside-the-core', 'src/domain/queries/deep.ts', 'src/core/raft/inner.js'),
  // risk -> signing's side door -> fs: each step is one import, the reach is what counts.
  value('pure-stays-pure', 'src/domain/risk/reach.ts', 'src/core/signing/key-file.js'),
  value('apply-runs-no-model', 'src/domain/queries/models.ts', 'src/domain/risk/through.js'),
  value('no-cycles', 'src/wire/egg.ts', 'src/wire/hen.js'),
  value('no-unresolved', 'src/wire/lost.ts', 'src/wire/nowhere.js'),
  value('front-door', 'src/cli/starts.ts', 'src/server/start/parts.js'),
  value('no-folder-without-a-place', 'src/cli/stray.ts', 'src/tasks/unlisted/index.js'),
  { rule: 'dead-file', file: 'src/server/storage/forgotten.ts', content: innocent },
]

export const violations: readonly Violation[] = [
  ...folders
    .slice(0, -1)
    .map((folder, n) =>
      type(`${folder}-layer`, `src/${folder}/layer.ts`, `src/${folders[n + 1] ?? ''}/index.js`),
    ),
  ...Object.entries(typeRules).map(([folder, target]) =>
    value(`${folder}-types-only`, `src/${folder}/types-only.ts`, `src/${target}/index.js`),
  ),
  ...Object.entries(packageRules).map(([folder, name]) =>
    value(`${folder}-npm`, `src/${folder}/npm.ts`, name),
  ),
  ...Object.entries(builtinRules).map(([folder, name]) =>
    value(`${folder}-node`, `src/${folder}/builtin.ts`, name),
  ),
  ...rulesForAll,
]

const innocentFiles = [
  ...folders.map((folder) => `src/${folder}/index.ts`),
  'src/server/start/parts.ts',
  'src/cli/main.ts',
  'src/core/raft/inner.ts',
  'src/server/node/transport/stream.ts',
  'src/domain/risk/models/index.ts',
  'src/daemons/edge/edge-data.ts',
  'src/daemons/file-agent/index.ts',
  'src/daemons/runner/index.ts',
  'src/daemons/trial/index.ts',
  'cluster/other.ts',
  'test/helper.ts',
  'src/tasks/unlisted/index.ts',
  'src/wire/generated/code.ts',
]

const links = [
  ['src/core/signing/key-file.ts', 'node:fs'],
  ['src/domain/risk/through.ts', 'src/domain/risk/models/index.js'],
  ['src/wire/hen.ts', 'src/wire/egg.js'],
] as const

/** What the violations import, so that each import resolves. */
export const bystanders: Readonly<Record<string, string>> = {
  ...Object.fromEntries(innocentFiles.map((file) => [file, innocent])),
  ...Object.fromEntries(links.map(([file, target]) => [file, importing(file, target)])),
}
