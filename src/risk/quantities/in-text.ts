/** Finds the values that changed inside a line that has no known format: SQL, a directive, a header, XML, a crontab. */
import type { ChangedLeaf } from '../changes/differences.js'
import { isProse } from '../structure/meanings.js'
import { wordsOf } from '../values/names.js'
import { readQuantity } from './read-quantity.js'

const lengthMax = 2000
/** A line in which more values change is data. */
const changedMax = 6

/** A number with a unit in words is one token, and so is a closing tag. */
const token =
  /\d[\d.]* (?:second|minute|hour|day|week|month|year)s?\b|<\/[\w.:-]+>| [<>]=? |[^\s=,;:<>()[\]'"]+/gi
const cronLine = /^((?:[\d*][\d*/,-]* +){3}[\w*/,-]+ +[\w*/,-]+|@[a-z]+) +[^\d*]/

/** Returns a leaf for each changed number or switch, named by the word before it. The lines must otherwise be alike. */
export function leavesInText(leaf: ChangedLeaf): readonly ChangedLeaf[] {
  const { before, after } = leaf
  if (typeof before !== 'string' || typeof after !== 'string') return []
  if (Math.max(before.length, after.length) > lengthMax || !/[ =<]/.test(after)) return []
  if (isProse(leaf) || readQuantity(after) !== undefined) return []
  const inner = (key: string, from: string, to: string): ChangedLeaf => {
    const name = wordsOf(key)
    const inside = leaf.inside === '' ? key : `${leaf.inside}.${key}`
    const words = [...leaf.words, ...name]
    return {
      ...leaf,
      inside,
      key,
      name,
      words,
      parent: leaf,
      isItem: false,
      before: from,
      after: to,
    }
  }
  const [was, is] = [cronLine.exec(before)?.[1], cronLine.exec(after)?.[1]]
  if (was !== undefined && is !== undefined) return was === is ? [] : [inner('schedule', was, is)]
  const [old, now] = [before.match(token) ?? [], after.match(token) ?? []]
  if (old.length !== now.length) return []
  const changed = [...now.keys()].filter((at) => now[at] !== old[at])
  if (changed.length > changedMax) return []
  if (!changed.every((at) => isValue(old[at]) && isValue(now[at]))) return []
  return changed.flatMap((at) => {
    const key = nameOf(now, at)
    return key === undefined ? [] : [inner(key, old[at] ?? '', now[at] ?? '')]
  })
}

const isValue = (text = ''): boolean =>
  /^(true|false|on|off|\+?[\d.]+\.\d+)$/.test(text) || readQuantity(text) !== undefined

function nameOf(tokens: readonly string[], at: number): string | undefined {
  const previous = tokens[at - 1] ?? ''
  if (/^ [<>]/.test(previous)) return 'threshold'
  if (/^-[mac](time|min)$/.test(previous)) return 'older-than'
  if (/^in$/i.test(tokens[at + 1] ?? '')) return 'ttl'
  // In `<name>a.b</name><value>3</value>`, the name is further back.
  const name = previous === 'value' ? tokens[at - 3] : previous
  return /^-{0,2}[A-Za-z][A-Za-z_.-]{1,60}$/.test(name ?? '') ? name : undefined
}
