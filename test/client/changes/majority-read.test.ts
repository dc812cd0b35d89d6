/** A node is read while it is asked whether it has caught up. That early answer counts only if it is new enough. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { entriesAt } from '../../../src/client/api/current-entries.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { readByMajority } from '../../../src/client/changes/majority-read.js'
import type { EntryView } from '../../../src/domain/queries/index.js'

const written: EntryView = {
  path: '/prod/~layout',
  modRevision: 7,
  createRevision: 7,
  changeId: 'a'.repeat(32),
  content: { kind: 'value', value: {} },
}

/** Its log ends at 7. Each read sees the next of these revisions, and the status is of the last. */
function nodeAt(revisions: readonly number[], reads: number[]): CountersignClient {
  const left = [...revisions]
  return {
    status: () => Promise.resolve({ ready: true, lastIndex: 7, appliedIndex: revisions.at(-1) }),
    get() {
      const revision = left.shift() ?? 0
      reads.push(revision)
      return revision >= written.modRevision
        ? Promise.resolve({ value: written, revision })
        : Promise.reject(new CountersignError('UNKNOWN_PATH', 'Unset.', { details: { revision } }))
    },
  } as unknown as CountersignClient
}

const rows = { 'nodes that have caught up': [7], 'nodes that catch up after the read': [6, 7] }

for (const [name, revisions] of Object.entries(rows)) {
  await t.test(name, async (t) => {
    const reads: number[][] = [[], [], []]
    const nodes = reads.map((own) => nodeAt(revisions, own))
    const access = {
      client: () => Promise.reject(new Error('One node is not enough.')),
      eachNode: () => Promise.resolve(new Map(nodes.map((node, at) => [`node:${at}`, node]))),
    }
    const answer = await readByMajority(access, async (node, how) => [
      ...(await entriesAt(node, [written.path], how)).values(),
    ])
    t.same(answer, { entries: [written] })
    t.same(reads[0], revisions)
  })
}
