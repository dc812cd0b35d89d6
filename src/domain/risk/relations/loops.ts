/** Finds a new reference that closes a circle of dependencies, fallbacks or redirects. */
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import type { Occurrence } from './read-occurrences.js'
import { siblingsOf, divergingAncestors } from './places.js'

const reachedMax = 16

export function findLoops(index: Occurrences): readonly Break[] {
  return index.changed.flatMap((one) => {
    const isReference = one.usage === 'reference' || one.usage === 'listItem'
    if (one.state !== 'added' || !isReference || one.kind === 'port') return []
    const other = (ownAddress(index, one) ?? (one.isWhole ? linkBack(index, one) : undefined))?.node
    if (other === undefined) return []
    const what = `${shownAt(one.value, one.node, other)} leads back here through ${relatedName(other, one.node)}`
    // Entries that arrive together may name each other on purpose, as the peers of a cluster do.
    const weight = other.before === undefined ? weights.possible : weights.sure
    return {
      ruleId: 'reference.loop',
      node: one.node,
      other,
      weight,
      what,
      advice: 'Break the loop.',
    }
  })
}

/** A block for one path has the URL of that very path, on the host that the enclosing block is named for. */
function ownAddress(index: Occurrences, { kind, value, node }: Occurrence): Occurrence | undefined {
  // `https://example.com/login` gives `/login`, as in the block `location /login`.
  const path = value.replace(/^\w+:\/\/[^/]*/, '') || '/'
  const block = node.parent
  if (kind !== 'url' || block?.key.split(' ').at(-1) !== path) return undefined
  return index
    .at(node)
    .flatMap((term) => (term.kind === 'host' ? index.relatedTo(term) : []))
    .find((host) => host.isWhole && divergingAncestors(host.node, block)[0] === host.node)
}

/** Follows references of one kind backwards, until one starts where the new one ends. */
function linkBack(index: Occurrences, one: Occurrence): Occurrence | undefined {
  const reached = new Set([one])
  for (const reference of reached) {
    for (const origin of originsOf(index, reference)) {
      if (origin.value === one.value) return reference
      for (const next of index.relatedTo(origin)) {
        const isAlike = next.node.key === one.node.key || next.node.parent === one.node.parent
        const leadsHere =
          next.usage === one.usage && next.value === origin.value && next.state !== 'removed'
        if (isAlike && leadsHere && reached.size < reachedMax) reached.add(next)
      }
    }
  }
  return undefined
}

/** A reference starts at its key, at the name of its entry, or at the address beside it. */
function originsOf(index: Occurrences, { node, kind, value }: Occurrence): readonly Occurrence[] {
  const field = node.isItem ? (node.parent ?? node) : node
  const keys = [field, field.parent ?? field].flatMap((each) => index.at(each))
  const beside =
    field.parent?.isItem === true
      ? siblingsOf(index.tree, field).flatMap((each) => index.at(each))
      : []
  return [
    ...keys.filter(({ usage }) => usage === 'key'),
    ...beside.filter(
      ({ usage }) => usage === 'entryName' || (usage === 'reference' && kind === 'file'),
    ),
  ].filter((origin) => origin.kind === kind && origin.value !== value && origin.state !== 'removed')
}
