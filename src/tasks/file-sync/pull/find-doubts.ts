/** `pull` adds or removes a setting only where it knows that a colleague did so to this file. This finds the others. */
import { isEmptyMapping, listOfPart } from '../../../domain/formats/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import type { Doubt, Traced } from '../compare/trace-writes.js'
import type { WriteOrigin } from '../compare/write-origins.js'

export interface FileHistory {
  /** The settings of one file. */
  readonly own: readonly Setting[]
  /** The settings in which that file differs from the cluster. */
  readonly traced: readonly Traced[]
  /** Where the deletion of a path came from, or else its latest import. */
  readonly origins: ReadonlyMap<string, WriteOrigin['from']>
  readonly active: ReadonlyMap<string, EntryView>
  /** The paths on which the file and the cluster agree now, and those that the base has on both sides. */
  readonly agreeing: ReadonlySet<string>
  readonly based: ReadonlySet<string>
  /** The paths that are known to be in other files. */
  readonly elsewhere: ReadonlySet<string>
}

export function withDoubts(history: FileHistory): readonly Traced[] {
  const { own, traced, origins, active, based, elsewhere } = history
  const seenAt = latestSeen(history)
  const isRelated = seenAt > 0 || own.some(({ path }) => based.has(path))
  const hasSecrets = own.some(({ path }) => active.get(path)?.content.kind === 'sealed')
  const staying = own.filter(({ path }) => active.has(path)).length
  const deleted = traced.filter(({ item, writes }) => !item.before && writes.length > 0).length
  const foreign = [...origins].flatMap(([path, from]) => (from === 'other file' ? path : []))
  const ownFolders = new Set(own.flatMap(({ path }) => foldersOver(path)))
  const otherFolders = new Set(
    [...elsewhere, ...foreign].filter((path) => active.has(path)).flatMap(foldersOver),
  )

  function ofRemoval({ item, verdict, writes: [last] }: Traced): Doubt | undefined {
    if (last === undefined) return undefined
    const from = origins.get(item.path)
    if (last.author === '') return 'rollback'
    if (from === 'other file') return 'other file'
    // A service that is retired or renamed may lose its values in several changes.
    const isEmptied = from === 'this file' ? staying === 0 : deleted > staying
    if (isEmptied && !isEmptyMapping(plainOf(item.after))) return 'emptied'
    return verdict === 'unknown' && seenAt >= last.modRevision ? 'maybe edited' : undefined
  }

  function ofAddition({ item: { path, before }, verdict, writes }: Traced): Doubt | undefined {
    const from = origins.get(path)
    if (from === 'other file') return 'other file'
    if (!isRelated) return 'unrelated'
    const addedAt =
      writes.find(({ previousModRevision }) => previousModRevision === 0)?.modRevision ?? 0
    if (verdict === 'unknown' && seenAt >= addedAt) return 'maybe edited'
    if (before?.kind === 'sealed' && !hasSecrets && from !== 'this file') return 'kept out'
    const nearest = foldersOver(path).findLast(
      (one) => ownFolders.has(one) || otherFolders.has(one),
    )
    return from !== 'this file' && otherFolders.has(nearest ?? '') ? 'shared' : undefined
  }

  return traced.map((one) => {
    const { item, verdict } = one
    if (verdict === 'file' || verdict === 'both' || listOfPart(item.path) !== undefined) return one
    if (item.before === undefined) return { ...one, doubt: ofRemoval(one) }
    return item.after === undefined ? { ...one, doubt: ofAddition(one) } : one
  })
}

/** Returns the latest revision of which the file has a value, or 0. What it lacks of that time may be its author's edit. */
function latestSeen({ own, traced, active, agreeing }: FileHistory): number {
  const present = own.map(({ path }) => (agreeing.has(path) ? active.get(path) : undefined))
  const earlier = traced.map(({ item, isEarlier, writes, unlike }) =>
    isEarlier && item.after ? writes.findLast((write) => !unlike.includes(write)) : undefined,
  )
  return [...present, ...earlier].reduce((most, one) => Math.max(most, one?.modRevision ?? 0), 0)
}

/** Includes the path itself, which may be an empty mapping. */
export const foldersOver = (path: string): readonly string[] =>
  Array.from(`${path}/`.matchAll(/\//g), ({ index }) => path.slice(0, index))
