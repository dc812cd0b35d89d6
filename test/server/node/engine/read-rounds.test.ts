import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { Reads } from '../../../../src/server/node/engine/reads.js'
import { logIndex } from '../../../../src/core/raft/index.js'

/** Reads without a core: the test begins and ends the rounds. */
function setup() {
  const asked: number[] = []
  const answers: string[] = []
  const parts = {
    options: { machine: { reads: {} } },
    leaderWait: { untilKnown: async () => undefined },
    appliedIndex: () => 1,
    push: ({ id }: { readonly id: number }) => asked.push(id),
  }
  const reads = new Reads(parts as unknown as ConstructorParameters<typeof Reads>[0])
  const read = async (name: string) => {
    reads
      .read('linearizable', () => answers.push(name))
      .catch((error: unknown) => answers.push(`${name} ${(error as { code: string }).code}`))
    await turn()
  }
  const confirm = async (id: number) => {
    reads.outcome({ id, kind: 'ready', index: logIndex(1) })
    await turn()
  }
  return { reads, asked, answers, read, confirm }
}

await t.test('reads share a round, but never one that began before them', async (t) => {
  const { reads, asked, answers, read, confirm } = setup()
  await read('a')
  await read('b')
  reads.roundBegan()
  await read('c')
  await read('d')
  t.same([asked, reads.waiting], [[1], 4])
  await confirm(1)
  t.same(answers, ['a', 'b'])
  t.same(asked, [1, 2])
  reads.roundBegan()
  await confirm(2)
  t.same([answers, reads.waiting], [['a', 'b', 'c', 'd'], 0])
})

await t.test('a round that fails is followed by the next, and a stop ends both', async (t) => {
  const { reads, asked, answers, read } = setup()
  await read('a')
  reads.roundBegan()
  await read('b')
  reads.outcome({ id: 1, kind: 'failed', leader: null })
  t.same(asked, [1, 2])
  reads.roundBegan()
  await read('c')
  reads.close()
  await turn()
  t.same(answers, ['a NO_QUORUM', 'b NODE_STOPPING', 'c NODE_STOPPING'])
})
