/** Asks a node for the history of all secrets, and tells from that which of them somebody has seen. */
import {
  restrictionsAgainst,
  serviceRecordsOf,
  type Genesis,
  type Id,
  type ServiceRecord,
} from '../../core/approval/index.js'
import type { ReadOptions } from '../../client/api/index.js'
import { decodeEntries, governedAfter, valuesOf } from '../../client/changes/governed-documents.js'
import type { ClusterReads } from '../../client/changes/index.js'
import { alikeSecretText, type Exposure, type KeyFolder } from '../../domain/secrets/index.js'

export interface Leaver {
  readonly name: string
  readonly ids: readonly Id[]
  /** Their pipelines and AI agents, whose secrets they may have supplied. */
  readonly agents?: readonly Id[]
  /** A person may have held the key folders of services. */
  readonly isHuman?: boolean
  /** The folders that are deleted with it. */
  readonly folders?: readonly string[]
}

/** Each follows the name of the person. */
export const seenReasons = {
  known: 'has seen it',
  possible: `may have seen it: they had only ${alikeSecretText}. Rotate it unless you know that the two were made separately`,
  pipeline: 'sponsors a pipeline or AI agent that sealed it, now or earlier',
  plain: 'may have read it: the history has a plain value that may be the same',
  unknown: 'may have seen it: some of its history is restricted, or could not be read',
  former:
    'has seen only a different secret, such as an earlier version or that of another environment. Rotate this one if the two share a part, such as the password in a URL',
} as const

export interface SecretSearch {
  readonly secrets: readonly Exposure[]
  readonly services: readonly ServiceRecord[]
  readonly keyFolders: readonly KeyFolder[]
  /** Returns the restricted paths that this person may not read, and so has not searched. */
  readonly hiddenFrom: (person: Id | null) => readonly string[]
}

export async function searchSecrets(
  client: ClusterReads,
  genesis: Genesis,
  how: Pick<ReadOptions, 'signal' | 'deadlineMs'> = {},
): Promise<SecretSearch> {
  const prefixes = ['/sys/people/', '/sys/groups/', '/sys/services/', '/sys/readers/']
  const [{ value }, ...lists] = await Promise.all([
    client.listExposures('/', { withKeyFolders: true, ...how }),
    ...prefixes.map((prefix) => client.list(prefix, how)),
  ])
  const documents = decodeEntries(lists.flatMap((list) => list.value))
  const governed = governedAfter(genesis, documents)
  const restricted = { ...governed, readers: valuesOf(documents, 'readers') }
  return {
    secrets: value.exposures,
    services: serviceRecordsOf(governed.people(), valuesOf(documents, 'service')),
    keyFolders: value.keyFolders,
    hiddenFrom: (person) => restrictionsAgainst(restricted, person).flatMap(({ paths }) => paths),
  }
}

export function secretsSeenBy(
  { secrets, services }: SecretSearch,
  leaver: Leaver,
): readonly (Exposure & { readonly why: keyof typeof seenReasons })[] {
  // The two names of a renamed service have one identity, so each opens what is sealed for the other.
  const keys = services.flatMap(
    ({ name, recipient }) => (leaver.ids.includes(name) && recipient) || [],
  )
  const twins = services.flatMap(({ name, recipient = '' }) =>
    keys.includes(recipient) ? name : [],
  )
  const holder = { ...leaver, ids: [...leaver.ids, ...twins] }
  return secrets.flatMap((secret) => {
    const why = whySeen(secret, holder)
    return why === undefined ? [] : { ...secret, why }
  })
}

function whySeen(
  seen: Exposure,
  { ids, agents = [] }: Leaver,
): keyof typeof seenReasons | undefined {
  const has = (list: readonly Id[], some = ids): boolean => some.some((id) => list.includes(id))
  if (has(seen.knownTo)) return 'known'
  if (has(seen.maybeKnownTo)) return 'possible'
  if (has([...seen.knownTo, ...seen.maybeKnownTo], agents)) return 'pipeline'
  if (seen.wasPlain) return 'plain'
  if (!seen.isHistoryComplete) return 'unknown'
  return has(seen.formerlyKnownTo, [...ids, ...agents]) ? 'former' : undefined
}

export function laterReadsText(name: string, isPrivate: boolean): string {
  return isPrivate
    ? `The cluster is private, so the removal ends what ${name} can read with their own keys. They keep what they have copied.`
    : `Without a key, ${name} can still read every unrestricted value and its history from a node or edge within reach. That includes old ciphertexts, so a copy of a service's identity opens all that was ever sealed for it there.`
}
