/**
 * Tells from the history who has seen a secret (docs/reference/sealed-values.md#who-has-seen-a-secret). A new ciphertext may hold the old
 * secret, and only its length can show that it does not. So nobody drops out of the answer: they only become less certain.
 */
import {
  isSealedJson,
  listOfPart,
  partsName,
  readSealedFor,
  type Hex32,
  type Id,
  type Ms,
  type Path,
} from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { SealedContent } from '../../client/api/index.js'
import { sealedBytes } from '../file-sync/index.js'
import {
  pathsAtOnce,
  SecretVersions,
  type HistoryClient,
  type SecretVersion,
  type SecretHistory,
} from './secret-versions.js'

export interface Exposure {
  readonly sealedBy: Id | null
  readonly sealedAt: Ms | null
  /** They sealed this ciphertext, or it is sealed for them. */
  readonly knownTo: readonly Id[]
  /** They had another ciphertext that may hold the same secret. */
  readonly maybeKnownTo: readonly Id[]
  /** They only had a value of another length, which may still share a part with this one. */
  readonly formerlyKnownTo: readonly Id[]
  /** True if the history has a plain value that may be this secret. */
  readonly wasPlain: boolean
  /** False if some of the history is restricted or did not arrive, so that others may know it too. */
  readonly isHistoryComplete: boolean
}

/** What is known of those in `maybeKnownTo`. An author's tag cannot tell more, because it takes the plain secret. */
export const alikeSecretText =
  'another secret that could be the same text, such as one of equal length in another environment or an earlier version'

interface Secret {
  readonly path: Path
  readonly content: SealedContent
}

/** Returns an answer for each secret, in order. When the signal aborts, it answers with what it has read. */
export async function whoHasSeen(
  client: HistoryClient,
  secrets: readonly Secret[],
  { clusterId, signal }: { readonly clusterId: Hex32; readonly signal: AbortSignal },
): Promise<readonly Exposure[]> {
  if (secrets.length === 0) return []
  const history = new SecretVersions(client, clusterId, signal)
  const paths = secrets.map(({ path }) => path)
  await history.readWrites(paths)
  // The secrets' own paths tell more than their namesakes, so they come first.
  await mapInGroups(paths, (path) => history.at(path), pathsAtOnce)
  const namesakes = namesakesIn(history, [...((await history.changesAt)?.keys() ?? [])])
  const answer = async ({ path, content }: Secret): Promise<Exposure> => {
    const { versions, isComplete } = await readRelated(history, path, namesakes)
    return { ...compareVersions(content, versions), isHistoryComplete: isComplete }
  }
  return mapInGroups(secrets, answer, pathsAtOnce)
}

const nameOf = (path: Path): string => path.slice(path.lastIndexOf('/'))
const withoutEnvironment = (path: Path): string => path.slice(path.indexOf('/', 1))

/** The paths that end in one name. */
interface Namesakes {
  /** By each key for which they were ever sealed, and by their path without the environment. */
  readonly byTie: ReadonlyMap<string, readonly { readonly path: Path }[]>
  readonly isComplete: boolean
}

/** Hundreds of services can have a secret of one name, so each name is indexed once. */
function namesakesIn(
  history: SecretVersions,
  all: readonly Path[],
): (path: Path) => Promise<Namesakes> {
  const byName = groupedBy(all, nameOf)
  const known = new Map<string, Promise<Namesakes>>()
  async function index(name: string): Promise<Namesakes> {
    const ties: { readonly path: Path; readonly tie: string }[] = []
    let isComplete = true
    for (const path of byName.get(name) ?? []) {
      const found = await history.at(path)
      isComplete &&= found.isComplete
      for (const tie of tiesOf(path, found.versions.flatMap(keysOf))) ties.push({ path, tie })
    }
    return { byTie: groupedBy(ties, ({ tie }) => tie), isComplete }
  }
  return (path) => {
    const found = known.get(nameOf(path)) ?? index(nameOf(path))
    known.set(nameOf(path), found)
    return found
  }
}

const tiesOf = (path: Path, keys: readonly string[]): ReadonlySet<string> =>
  new Set([...keys, withoutEnvironment(path)])

/** A ciphertext is bound to its path, so a rename, a promotion and a move to a shared prefix all seal it again. */
async function readRelated(
  history: SecretVersions,
  start: Path,
  namesakesOf: (path: Path) => Promise<Namesakes>,
): Promise<SecretHistory> {
  const related = new Set([start])
  const versions: SecretVersion[] = []
  let isComplete = true
  for (const path of related) {
    const own = await history.at(path)
    isComplete &&= own.isComplete
    for (const version of own.versions) {
      versions.push(version)
      for (const deleted of version.deleted) related.add(deleted)
    }
    related.add(listOfPart(path) ?? path)
    const keys = own.versions.flatMap(keysOf)
    if (keys.length === 0) continue
    const namesakes = await namesakesOf(path)
    isComplete &&= namesakes.isComplete
    for (const tie of tiesOf(path, keys))
      for (const other of namesakes.byTie.get(tie) ?? []) related.add(other.path)
  }
  return { versions, isComplete }
}

/** A renamed service keeps its identity, and a service with a new identity keeps its name. */
function keysOf({ content }: SecretVersion): readonly string[] {
  if (content.kind !== 'sealed') return []
  const services = readSealedFor(content)
  return services?.flatMap(({ service, mark }) => [service, mark]) ?? [content.keyReference]
}

const servicesOf = (sealed: SealedContent): readonly Id[] =>
  readSealedFor(sealed)?.map(({ service }) => service) ?? []

function compareVersions(
  secret: SealedContent,
  versions: readonly SecretVersion[],
): Omit<Exposure, 'isHistoryComplete'> {
  const same = versions.filter(
    ({ content }) => content.kind === 'sealed' && content.ciphertext === secret.ciphertext,
  )
  const alike = versions.filter(({ content }) => mayHold(content, secret))
  const holdersOf = (some: readonly SecretVersion[]): readonly Id[] =>
    some.flatMap(({ content, sealer }) =>
      content.kind === 'sealed' ? [...(sealer ? [sealer.by] : []), ...servicesOf(content)] : [],
    )
  const known = new Set([...holdersOf(same), ...servicesOf(secret)])
  const maybe = new Set([...known, ...holdersOf(alike)])
  return {
    sealedBy: same[0]?.sealer?.by ?? null,
    sealedAt: same[0]?.sealer?.at ?? null,
    knownTo: [...known],
    maybeKnownTo: [...maybe].filter((id) => !known.has(id)),
    formerlyKnownTo: [...new Set(holdersOf(versions))].filter((id) => !maybe.has(id)),
    wasPlain: alike.some(({ content }) => content.kind !== 'sealed'),
  }
}

/** A list or mapping can change its length around the same secret, so only that of a text counts. */
const lengthOf = ({ ciphertext }: SealedContent): number | undefined =>
  isSealedJson(ciphertext) ? undefined : sealedBytes(ciphertext)

function mayHold(content: SecretVersion['content'], secret: SealedContent): boolean {
  const length = lengthOf(secret)
  const fits = (other: number | undefined): boolean =>
    length === undefined || other === undefined || other === length
  const holds = (value: unknown): boolean =>
    typeof value === 'object' && value !== null
      ? Object.values(value).some(holds)
      : fits(Buffer.byteLength(String(value)))
  if (content.kind === 'sealed') return fits(lengthOf(content))
  // A list with sealed parts has only their names.
  return !JSON.stringify(content.value).includes(`"${partsName}":`) && holds(content.value)
}
