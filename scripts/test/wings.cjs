/**
 * The wings of src/ and their folders, lowest first (docs/architecture.md#wings). Code may import only from the wings
 * before its own, and from the earlier folders of its own wing. A wing with an empty list counts as one folder.
 */
// prettier-ignore
const wings = {
  base: [],
  core: ['raft', 'signing', 'approval', 'audit', 'state-machine'],
  domain: ['kubernetes', 'deployments', 'flags', 'wording/documents', 'risk', 'rollouts', 'incidents', 'queries',
    'formats', 'wording/review'],
  wire: [],
  client: ['api', 'replica', 'library', 'login', 'changes'],
  server: ['storage', 'node', 'api', 'start'],
  tasks: ['evidence', 'verify-log', 'file-sync', 'pipeline-gate', 'secret-exposure', 'service-lifecycle', 'people',
    'federation', 'pull-requests', 'provisioning', 'backups'],
  daemons: [],
  web: [],
  cli: [],
}

/** Every folder as a path under src/, lowest first. */
const folders = Object.entries(wings).flatMap(([wing, names]) =>
  names.length === 0 ? wing : names.map((name) => `${wing}/${name}`),
)

/** These two read files, so not all of their code is pure. */
const withFiles = ['core/signing', 'domain/formats']

/** These reach no clock, disk, network or process, even through other folders. */
const pureFolders = [
  ...folders.filter((folder) => /^(core|domain)\//.test(folder) && !withFiles.includes(folder)),
  'client/replica/decision',
]

module.exports = { wings, folders, pureFolders }
