/** Reports changes whose effect a rollback of the value does not undo. */
import type { ChangedLeaf, Differences } from '../changes/differences.js'
import { findingAt, shown } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { isDispensable, isProse, nearWords } from './meanings.js'
import { rewrittenTexts, type RewrittenText } from './rewritten-texts.js'

export function findIrreversibleSteps(differences: Differences): readonly Finding[] {
  return [
    ...rewrittenTexts(differences).flatMap((text) => destructiveCommand(text) ?? []),
    ...differences.leaves.flatMap((leaf) => otherIdentity(leaf) ?? []),
  ]
}

const destructive: readonly (readonly [pattern: RegExp, what: string])[] = [
  [
    /\b(drop (table|database|schema|column|keyspace)|truncate table)\b|^\s*truncate \w|; ?truncate \w/i,
    'drops or empties a table',
  ],
  [/\bdelete from [\w."]+\s*(;|$|["'])/i, 'deletes every row of a table'],
  [
    /\brm -\w{0,3}r\w{0,3} +(\/|~|\*|["']?\$\{?\w+\}?["']?\/|\/\w+\/?)\*?(\s|$)|\bmkfs\b|\bdd if=/,
    'deletes a whole tree of files',
  ],
  [
    /\b(flushall|flushdb|terraform destroy|db:(drop|reset|schema:load)|migrate:(fresh|reset)|delete (namespace|ns|pvc))\b/i,
    'runs a command that destroys data',
  ],
]
const forcing =
  /(^|\s)--(delete|prune|purge|force|force-reset|accept-data-loss|drop|auto-approve|all-namespaces)(\s|$)/

function destructiveCommand(text: RewrittenText): Finding | undefined {
  const { before = '', after } = text
  if (isProse(text)) return undefined
  const isNew = (pattern: RegExp): boolean => pattern.test(after) && !pattern.test(before)
  const [, loss] = destructive.find(([pattern]) => isNew(pattern)) ?? []
  const what = loss ?? (isNew(forcing) ? 'gets an option that deletes or forces' : undefined)
  if (what === undefined) return undefined
  return findingAt(text, {
    ruleId: 'lasting.destructive',
    // A new text may be the first import of a job that has long been running.
    severity: loss !== undefined && before !== '' ? 'high' : 'medium',
    what,
    advice: 'A rollback does not bring data back. Check the backup first.',
  })
}

/** Names by which stored data is found or read again. Each is matched against the last words of a place. */
const identities =
  /(consumer group|group id|cluster (id|name)|(shard|sharding|partition|hash|primary) (key|function|algorithm|seed)|(sharding|ring|partitioning) (hash|key|algorithm)|partitioner|shards|shard count|salt|pepper|(encryption|kms|master) key( id| arn)?|secret key base|claim name|volume name|(state|backend) (key|bucket)|(key|cache) (prefix|namespace)|session secret|(jwt|oidc|token|auth) issuer|slot name|(db|database|instance|cluster) identifier|fullname override|collation|charset|serializer|serialization( format)?|match labels \w+)$/

function otherIdentity(leaf: ChangedLeaf): Finding | undefined {
  const { before, after } = leaf
  if (before === undefined || after === undefined || before === '' || typeof after === 'boolean')
    return undefined
  // Only the selector of a workload is fixed. That of a policy may change.
  if (/\b(pod|namespace) selector\b/.test(leaf.words.join(' '))) return undefined
  if (!identities.test(nearWords(leaf).join(' ')) || isDispensable(leaf.name)) return undefined
  return findingAt(leaf, {
    ruleId: 'lasting.identity',
    severity: 'medium',
    what: `${shown(leaf, before)} -> ${shown(leaf, after)} changes how existing data is found or read`,
    advice:
      'Check what happens to the data under the old value. It may be left behind, or be created again.',
  })
}
