/**
 * The services that have joined in a cluster folder. The cluster has the record of each. The folder has a copy of its
 * scope, for a start without the cluster.
 */
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isFolderGlob } from '../core/approval/index.js'
import { replaceFile } from '../base/replace-file.js'
import { listOf, membersOf, textOf } from '../base/unknown-json.js'
import type { ClusterDirectory } from '../client/api/index.js'
import { readTextFile } from '../domain/formats/index.js'

export { listJoinedServices } from '../client/api/joined-folder.js'

export interface CachedScope {
  readonly prefixes: readonly string[]
  /** Those that `exec` reads unless it is given others. Absent unless the service shares values. */
  readonly defaultPrefixes?: readonly string[]
  /** The one that `exec` reads without them. */
  readonly prefix: string | undefined
  /** Prefixes that have left the scope. A command that still names one goes on working, with a warning. */
  readonly former: readonly string[]
  /** The sets of prefixes that `exec` read before, by which it finds its last values. Absent if they never changed. */
  readonly readBefore?: readonly (readonly string[])[]
  /** The revision that last wrote the scope or its default prefixes, or 0 if it was never verified. */
  readonly revision: number
}

export type ApprovedScope = Pick<CachedScope, 'prefixes' | 'defaultPrefixes' | 'revision'>

type Cluster = Pick<ClusterDirectory, 'clusterId' | 'restores'>

export const keyFileOf = (folder: string, id: string): string =>
  path.join(folder, 'people', `${id}.key.pem`)

export const identityFileOf = (folder: string, id: string): string =>
  path.join(folder, 'sealed', `${id}.identity`)

/** The key has a folder of its own, which git ignores, because commands take each key in `people` for a person's. */
export const trialKeyFileOf = (folder: string, id: string): string =>
  path.join(folder, 'trial-keys', `${id}.key.pem`)

export const scopeFileOf = (folder: string, id: string): string =>
  path.join(folder, 'services', `${id}.json`)

/** A scope that only gains a prefix changes nothing for `exec`. Among several new ones, nothing is guessed. */
export function withApproved(
  before: CachedScope,
  { prefixes, defaultPrefixes = [], revision }: ApprovedScope,
): CachedScope {
  const known = new Set([...before.former, ...before.prefixes])
  const scope = {
    prefixes,
    ...(defaultPrefixes.length > 0 && { defaultPrefixes }),
    prefix: prefixes.find((one) => prefixes.length === 1 || one === before.prefix),
    former: [...known].filter((one) => !prefixes.includes(one)),
    revision,
  }
  const last = readByExec(before)
  const ended = last.length === 0 || isDeepStrictEqual(last, readByExec(scope)) ? [] : [last]
  const older = (before.readBefore ?? []).filter((one) => !isDeepStrictEqual(one, ended[0]))
  const readBefore = [...ended, ...older]
  return { ...scope, ...(readBefore.length > 0 && { readBefore }) }
}

function readByExec({ defaultPrefixes = [], prefix, prefixes }: CachedScope): readonly string[] {
  if (defaultPrefixes.length > 0) return defaultPrefixes.toSorted()
  return prefixes.filter((one) => prefixes.length === 1 || one === prefix)
}

export async function writeScope(
  file: string,
  cluster: Cluster,
  scope: CachedScope,
): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true })
  await replaceFile(file, `${JSON.stringify({ ...scope, of: historyOf(cluster) })}\n`)
}

/** A file that is missing or damaged gives an empty scope, which the cluster's answer replaces. */
export async function readScope(file: string, cluster: Cluster): Promise<CachedScope> {
  const stored = membersOf(await readJsonOrYaml(file).catch(() => undefined))
  const prefixes = prefixesIn(stored['prefixes'] ?? [stored['prefix']])
  const isVerified = stored['of'] === historyOf(cluster) && Number.isSafeInteger(stored['revision'])
  const revision = isVerified ? Number(stored['revision']) : 0
  const scope = {
    prefixes,
    defaultPrefixes: prefixesIn(stored['defaultPrefixes']),
    prefix: textOf(stored['prefix']),
    former: prefixesIn(stored['former']),
    readBefore: listOf(stored['readBefore']).map(prefixesIn),
    revision,
  }
  return withApproved(scope, scope)
}

/** A restore may bring an older scope back, so revisions are compared only between two restores. */
const historyOf = ({ clusterId, restores }: Cluster): string => [clusterId, ...restores].join(' ')

const prefixesIn = (list: unknown): readonly string[] =>
  listOf(list)
    .map((one) => textOf(one))
    .filter((one) => isFolderGlob(`${one}**`))

/** `join` writes JSON. The YAML parser would slow down each start of a service, so only an edited file loads it. */
async function readJsonOrYaml(file: string): Promise<unknown> {
  const text = await readTextFile(file)
  try {
    return JSON.parse(text)
  } catch {
    const { readDocument } = await import('../domain/formats/documents/read-document.js')
    return readDocument(file)
  }
}
