import t from 'tap'
import { encodeLeaf, type LeafDraft } from '../../../../src/core/audit/index.js'
import type { Machine } from '../../../../src/domain/queries/machine.js'
import { PreviousVoters } from '../../../../src/server/node/certification/previous-voters.js'
import { origin } from './facts.js'

type Role = 'voter' | 'learner' | null

/** Revisions at which the document of a node was written, and the role that it got; null: removed. */
type Story = Readonly<Record<string, readonly (readonly [number, Role])[]>>

function machineOf(story: Story): Pick<Machine, 'membership' | 'reads'> {
  const present = Object.keys(story).filter((id) => story[id]?.at(-1)?.[1] !== null)
  const revisions = Object.values(story).flatMap((writes) => writes.map(([revision]) => revision))
  const machine = {
    membership: () => ({
      revision: Math.max(...revisions),
      nodes: present.map((id) => ({ id })),
      removed: Object.keys(story).filter((id) => !present.includes(id)),
    }),
    reads: {
      history: (path: string, { before }: { readonly before: number }) =>
        (story[path.slice('/sys/nodes/'.length)] ?? [])
          .filter(([revision]) => revision < before)
          .slice(-1)
          .map(([, role]) => ({
            content: role === null ? { kind: 'deleted' } : { kind: 'value', value: { role } },
          })),
    },
  }
  return machine as unknown as Pick<Machine, 'membership' | 'reads'>
}

/** An audit log in which leaf n was made by entry 10 n. */
const auditLog = {
  entry: (at: number) => {
    const draft: LeafDraft = {
      ri: 10 * at,
      rt: 1,
      type: 'tick',
      ts: 1,
      actor: 'cluster',
      subj: 'cluster',
      subjSeq: 1,
      cmdHash: 'none',
      sigs: [],
      rulesDigest: 'none',
      body: {},
    }
    return Promise.resolve(encodeLeaf(draft, { origin, post: '00'.repeat(32), k: 0, n: 1 }))
  },
}
const certified = (size: number) => ({ certified: { size, root: new Uint8Array(32), note: '' } })

await t.test('nobody, while the nodes are as they were', async (t) => {
  const machine = machineOf({ a: [[1, 'voter']], b: [[1, 'voter']] })
  const previousVoters = new PreviousVoters({ machine, auditLog })
  t.same(await previousVoters.votersBefore({ certified: null }), [])
  t.same(await previousVoters.votersBefore(certified(3)), [])
})

await t.test('the voters of the last certified tree, whatever became of them', async (t) => {
  const story: Story = {
    a: [[1, 'voter']],
    b: [
      [1, 'voter'],
      [35, null],
    ],
    c: [
      [1, 'learner'],
      [35, 'voter'],
    ],
    d: [[36, 'voter']],
  }
  const previousVoters = new PreviousVoters({ machine: machineOf(story), auditLog })
  t.same(await previousVoters.votersBefore({ certified: null }), ['a', 'b'], 'genesis')
  t.same(await previousVoters.votersBefore(certified(4)), ['a', 'b'], 'before both changes')
  t.same(await previousVoters.votersBefore(certified(5)), [], 'a tree that covers them')
  const gone = { entry: () => Promise.resolve(null) }
  const without = new PreviousVoters({ machine: machineOf(story), auditLog: gone })
  t.same(await without.votersBefore(certified(4)), [], 'a node that lacks the leaf')
})
