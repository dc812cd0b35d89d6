/** Names the secrets that somebody who leaves has seen, and says what they can still read. */
import {
  isPrivacy,
  readSealedFor,
  restrictionsAgainst,
  serviceRecordsOf,
  isWithin,
  type Id,
  type Path,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shellWord } from '../../base/shell-word.js'
import { readRestrictions, type AuthorAccess } from '../../client/changes/index.js'
import { chooseRecipients } from '../../client/api/in-browser.js'
import type { SealedContent } from '../../client/api/index.js'
import { decodeEntries, governedAfter, valuesOf } from '../../client/changes/governed-documents.js'
import { alikeSecretText, whoHasSeen, type Exposure } from './who-has-seen.js'

type LeaverAccess = Pick<AuthorAccess, 'client' | 'cluster' | 'author'>

export interface Leaver {
  readonly name: string
  readonly ids: readonly Id[]
  /** Their pipelines and AI agents, whose secrets they may have supplied. */
  readonly agents?: readonly Id[]
  /** The folders that are deleted with it. */
  readonly folders?: readonly string[]
}

const reasons = {
  known: 'has seen it',
  possible: `may have seen it: they had only ${alikeSecretText}. Rotate it unless you know that the two were made separately`,
  pipeline: 'sponsors a pipeline or AI agent that sealed it, now or earlier',
  plain: 'may have read it: the history has a plain value that may be the same',
  unknown: 'may have seen it: some of its history is restricted, or could not be read',
  former: 'has seen only a value of another length: rotate it if a part of that has stayed',
} as const

interface SeenSecret {
  readonly path: Path
  readonly why: keyof typeof reasons
  /** Null if no service is left to seal it for, or its key is external. */
  readonly command: string | null
}

export interface LeaverSecrets {
  readonly json: { readonly secrets: readonly SeenSecret[]; readonly areSecretsComplete: boolean }
  /** Not escaped. */
  readonly lines: readonly string[]
}

/** A script may wait for the result of an urgent removal. */
const searchMs = 5_000

/** Never fails, because a removal must not depend on it. */
export async function findLeaverSecrets(
  access: LeaverAccess,
  leaver: Leaver,
): Promise<LeaverSecrets> {
  const { name } = leaver
  const asked = isPrivate(access)
  const { secrets, gaps } = await search(access, leaver).catch((thrown: unknown) => ({
    secrets: [],
    gaps: [
      `The secrets that ${name} has seen could not be looked up (${CountersignError.from(thrown).code}). Run \`countersign sealed list\`.`,
    ],
  }))
  const heading =
    secrets.length > 0
      ? [
          `Secrets to rotate once ${name} is removed (docs/reference/sealed-values.md#who-has-seen-a-secret):`,
        ]
      : gaps.length > 0
        ? []
        : [`The history shows no current secret that ${name} has seen.`]
  return {
    json: {
      secrets,
      areSecretsComplete: gaps.length === 0 && secrets.every(({ why }) => why !== 'unknown'),
    },
    lines: [
      ...heading,
      ...secrets.flatMap(({ path, why, command }) => [
        `  ${path}: ${name} ${reasons[why]}.`,
        `    ${command ?? 'Replace or revoke it in the system that checks it. Others may use the same secret.'}`,
      ]),
      ...gaps,
      (await asked)
        ? `The cluster is private, so ${name} can read nothing more once they are removed. They keep what they have copied.`
        : `Without a key, ${name} can still read every unrestricted value and its history from a node or edge within reach. That includes old ciphertexts, so a copy of a service's identity opens all that was ever sealed for it there.`,
    ],
  }
}

async function isPrivate(access: LeaverAccess): Promise<boolean> {
  try {
    return (await readRestrictions(await access.client())).some(isPrivacy)
  } catch {
    return false
  }
}

async function search(
  access: LeaverAccess,
  leaver: Leaver,
): Promise<{ readonly secrets: readonly SeenSecret[]; readonly gaps: readonly string[] }> {
  const signal = AbortSignal.timeout(searchMs)
  const [client, { clusterId, genesis }] = [await access.client(), await access.cluster()]
  const { value: entries } = await client.list('/', { reader: 'tree', signal })
  const documents = decodeEntries(
    entries.filter(({ path }) => /^\/sys\/(people|groups|services|readers)\//.test(path)),
  )
  const governed = governedAfter(genesis, documents)
  const services = serviceRecordsOf(governed.people(), valuesOf(documents, 'service'))
  // The two names of a renamed service have one identity, so each opens what is sealed for the other.
  const keys = services.flatMap(
    ({ name, recipient }) => (leaver.ids.includes(name) && recipient) || [],
  )
  const twins = services.flatMap(({ name, recipient = '' }) =>
    keys.includes(recipient) ? name : [],
  )
  const holder = { ...leaver, ids: [...leaver.ids, ...twins] }
  const staying = services.filter(
    ({ name, status }) => status !== 'removed' && !leaver.ids.includes(name),
  )
  const sealed = entries.flatMap(({ path, content }) =>
    content.kind === 'sealed' ? { path, content } : [],
  )
  const exposures = await whoHasSeen(client, sealed, { clusterId, signal })
  const secrets = sealed.flatMap(({ path, content }, at) => {
    const why = exposures[at] && whySeen(exposures[at], holder)
    const command = isWithin(leaver.folders, path) ? null : rotationOf(path, content, staying)
    return why === undefined ? [] : { path, why, command }
  })
  const hidden = restrictionsAgainst(
    { ...governed, readers: valuesOf(documents, 'readers') },
    (await access.author()).person,
  ).flatMap(({ paths }) => paths)
  const gaps = [
    hidden.length > 0 &&
      `You may not read ${hidden.join(', ')}, so secrets may be missing here. Let one of their readers run \`countersign sealed list\`.`,
    signal.aborted && 'The search ran out of time. `countersign sealed list` searches for longer.',
  ]
  return { secrets, gaps: gaps.filter((gap) => gap !== false) }
}

function whySeen(seen: Exposure, { ids, agents = [] }: Leaver): SeenSecret['why'] | undefined {
  const has = (list: readonly Id[], some = ids): boolean => some.some((id) => list.includes(id))
  if (has(seen.knownTo)) return 'known'
  if (has(seen.maybeKnownTo)) return 'possible'
  if (has([...seen.knownTo, ...seen.maybeKnownTo], agents)) return 'pipeline'
  if (seen.wasPlain) return 'plain'
  if (!seen.isHistoryComplete) return 'unknown'
  return has(seen.formerlyKnownTo, [...ids, ...agents]) ? 'former' : undefined
}

/**
 * This search believes one node, so the command leaves the choice of new readers to `propose`, which verifies them. It
 * names the present ones only if some do not read the path, and would otherwise lose the secret.
 */
function rotationOf(
  path: Path,
  sealed: SealedContent,
  staying: readonly ServiceRecord[],
): string | null {
  const sealedFor = readSealedFor(sealed)?.map(({ service }) => service)
  if (sealedFor === undefined) return null
  const withKey = staying.filter(({ recipient }) => recipient !== undefined)
  const { added: readers } = chooseRecipients(withKey, path, [])
  const kept = chooseRecipients(withKey, path, sealedFor).kept.filter((id) =>
    withKey.some(({ name }) => name === id),
  )
  if (readers.length + kept.length === 0) return null
  const named = kept.every((id) => readers.includes(id)) ? [] : kept
  const options = named.map((id) => ` --for ${id}`).join('')
  return `countersign propose --seal ${shellWord(path)}${options} --rollback none --title Rotation`
}
