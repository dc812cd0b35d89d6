import type { Command } from 'commander'
import type { Person } from '../../core/approval/index.js'
import { keyKindText } from '../../domain/governance/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { table } from '../columns.js'
import { shortCode } from '../../core/signing/index.js'
import type { OpenSession } from '../command-module.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { knownClusters } from '../known-clusters.js'
import { fact } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine, escapeSentence, shortPath, type Style } from '../terminal-text.js'
import { acts, rightsOf, type GovernedAct, type Holder, type PathRights } from './rights.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action((options: { readonly local?: true }) => showIdentity(open(), options.local === true))
    .addHelpText('after', remarks)
}

async function showIdentity(session: Session, local: boolean): Promise<void> {
  const { output, environment, directory } = session
  const { name, clusterId, genesis } = await session.cluster()
  const { by, listed } = session.found()
  const others = knownClusters(environment).flatMap((each) =>
    each.name === listed?.name ? [] : each.name,
  )
  const clusterLines = [
    ...fact('cluster', `${escapeLine(name)} (${shortId(clusterId)})`),
    ...fact('folder', `${escapeLine(shortPath(environment, directory))} (${by})`),
    ...(others.length === 0 ? [] : fact('others', `--cluster ${escapeLine(others.join(', '))}`)),
  ]
  // What is known without the nodes is shown even if the rest fails.
  const failAfter =
    (...lines: readonly string[]) =>
    (thrown: unknown): never => {
      output.note(lines, clusterLines)
      throw thrown
    }
  const { id, keyId } = await identityOf(session).catch(failAfter())
  // Unless the cluster is private, the documents under /sys/ need no key, and this one may be revoked.
  const client = await session.client({ proven: false, anonymous: true })
  const { governed, groups, standings, revision } = await readGovernance(client, genesis, {
    local,
  }).catch(failAfter(escapeLine(id)))
  const person = governed.person(id)
  const [key, standing] = keyId === null ? [] : [governed.key(keyId), standings.get(keyId)]
  const holder: Holder = { id, person, key, standing, hasKey: keyId !== null }
  const { rights, obstacles } = rightsOf(governed, holder)
  const own = groups.filter(({ members }) => members.includes(id)).map((group) => group.name)
  output.result(
    {
      person: id,
      kind: person?.kind ?? null,
      status: person?.status ?? null,
      groups: own,
      key:
        keyId === null
          ? null
          : { keyId, uses: key?.uses ?? [], state: 'unregistered', ...standing },
      cluster: { name, clusterId, directory, others },
      rights,
      obstacles,
      revision,
    },
    () => [
      output.style.bold(escapeLine(id)) + kindText(person),
      ...fact('groups', escapeLine(own.join(', ')) || 'none'),
      ...fact('key', keyId === null ? 'none here' : keyText(keyId, holder)),
      ...(keyId === null ? [] : fact('fingerprint', `${shortCode(keyId)} (of the key)`)),
      ...clusterLines,
      ...(rights.length === 0 ? [] : ['', ...rightsLines(rights, output.style)]),
      ...(obstacles.length === 0 ? [] : ['']),
      ...obstacles.map(({ text }) => output.style.yellow(escapeSentence(text))),
    ],
  )
}

/** A named person without a key here has rights, too. A key that was named and does not open is an error. */
async function identityOf(
  session: Session,
): Promise<{ readonly id: string; readonly keyId: string | null }> {
  try {
    const { person, signer } = await session.signer()
    return { id: person, keyId: signer.keyId }
  } catch (thrown) {
    const id = session.person()
    const { code, details } = CountersignError.from(thrown)
    const isMissing = code === 'KEY_FILE' && 'missingFile' in details
    if (id === undefined || session.options.key !== undefined || !isMissing) throw thrown
    return { id, keyId: null }
  }
}

function kindText(person: Person | undefined): string {
  if (person?.kind === 'service') return ', a service'
  return person?.kind === 'agent'
    ? `, a pipeline or AI agent of ${escapeLine(person.sponsor ?? '')}`
    : ''
}

function keyText(keyId: string, { key }: Holder): string {
  if (key === undefined) return shortId(keyId)
  const kind = keyKindText(key)
  return `${shortId(keyId)} (${key.uses.join(', ')}${kind === undefined ? '' : `; ${kind}`})`
}

const headings: Readonly<Record<GovernedAct, string>> = {
  propose: 'PROPOSE',
  approve: 'APPROVE',
  veto: 'VETO',
  rollback: 'ROLL BACK',
  emergency: 'EMERGENCY',
  ratify: 'RATIFY',
}

/** Many clusters have no rule for emergencies, so their two columns appear only for a person who has that right. */
function rightsLines(rights: readonly PathRights[], style: Style): string[] {
  const granted = new Set(rights.flatMap(({ may, notYet }) => [...may, ...notYet]))
  const shown = acts.filter((act) => granted.has(act) || (act !== 'emergency' && act !== 'ratify'))
  return table(
    ['PATHS', ...shown.map((act) => headings[act])],
    rights.map(({ paths, may, notYet }) => [
      escapeLine(paths),
      ...shown.map((act) => {
        if (may.includes(act)) return style.green('yes')
        return notYet.includes(act) ? style.yellow('not yet') : 'no'
      }),
    ]),
  )
}

const remarks = `
"yes" means that your signature counts. A rule may need others too, and nobody approves their own change.
"roll back" is without new approvals, during the bake time. For one change, see \`countersign show\`.`
