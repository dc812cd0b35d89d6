/**
 * The wings of src/ and their folders, lowest first (docs/architecture.md#wings). Code may import only from the wings
 * before its own, and from the earlier folders of its own wing. A wing with an empty list counts as one folder.
 * A subject's `words/` has a place of its own, because it words what later folders find out.
 */
// prettier-ignore
const wings = {
  base: [],
  core: ['raft', 'signing', 'approval', 'audit', 'state-machine'],
  domain: ['wording', 'kubernetes', 'deployments', 'flags', 'flags/words', 'environments', 'governance', 'layouts', 'risk',
    'rollouts', 'incidents', 'queries', 'formats', 'differences', 'changes', 'checks', 'trials', 'deployments/words',
    'rollouts/words', 'risk/words', 'incidents/words', 'promotions', 'rollbacks', 'services', 'cluster-health',
    'logins', 'review', 'trouble', 'secrets'],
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

/** These explain the documents of the core, and queries/ depends on them. */
const explaining = ['wording', 'flags/words', 'environments', 'governance', 'layouts'].map(
  (name) => `domain/${name}`,
)

/** These present what queries/ answers. Readers run them too, so they know the node's code only by its types. */
const presenting = folders.slice(folders.indexOf('domain/formats') + 1, folders.indexOf('wire'))

module.exports = { wings, folders, pureFolders, explaining, presenting }
