/** `npm run bench -- --large`: the longest turn of three real nodes at each step of a change of 2,000 settings. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { TurnFile } from '../../../cluster/testing/harness/turn-file.js'

const settings = 2000

const by = (count: number) => [{ count, group: 'operators' }]
const plain = { id: 'all', paths: ['/big/**'], propose: { groups: ['operators'] }, need: by(2) }
const undoable = {
  ...plain,
  id: 'live',
  paths: ['/live/**'],
  promote: { from: '/big/', to: '/live/', stood: '1s' },
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: by(1) },
}

export async function runLargeChange(): Promise<number> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-large-'))
  const turns = new TurnFile(path.join(folder, 'turns.txt'))
  const stage = await ProcessCluster.open({ environment: turns.environment })
  try {
    const longestMs = await measure(stage, turns, path.join(folder, 'shop.env'))
    console.log(`\nLongest: ${longestMs.toFixed(0)} ms of processor time.`)
    return 0
  } finally {
    await stage.close()
    turns.close()
    await rm(folder, { recursive: true, force: true })
  }
}

async function measure(stage: ProcessCluster, turns: TurnFile, file: string): Promise<number> {
  let longestMs = 0
  const row = (name: string, cells: readonly string[]): void => {
    console.log(name.padEnd(28) + cells.map((cell) => cell.padStart(18)).join(''))
  }
  async function step<T>(name: string, work: () => Promise<T>): Promise<T> {
    const begin = performance.now()
    const result = await work()
    const tookMs = performance.now() - begin
    const { processorMs, wallMs } = await turns.takeWhenQuiet()
    longestMs = Math.max(longestMs, processorMs)
    row(
      name,
      [processorMs, wallMs, tookMs].map((ms) => `${ms.toFixed(0)} ms`),
    )
    return result
  }
  async function signed(person: string, ...words: readonly string[]) {
    const outcome = await stage.countersign(...words, '--as', person, '--timeout', '60s')
    if (!outcome.ok) throw new Error(outcome.error.message)
    return outcome.result
  }

  row(`${settings} settings`, ['turn, processor', 'turn, clock', 'whole step'])
  await stage.carry('Set the rules', {
    '/sys/policies/big': { format: 1, rules: [plain, undoable] },
  })
  const lines = Array.from({ length: settings }, (_, n) => `POOL_${n}_TIMEOUT_MS=${1000 + n}\n`)
  await writeFile(file, lines.join(''))
  await turns.takeWhenQuiet()
  let id = ''
  for (const [name, below] of Object.entries({
    import: '/big/',
    'import as a promotion': '/live/',
  })) {
    const { changes } = await step(name, () => signed('alice', 'import', file, '--below', below))
    id = (changes as [{ changeId: string }])[0].changeId
    await step('  review and approve', () => signed('bob', 'approve', id))
    await step('  approve and activate', async () => {
      await signed('carol', 'approve', id)
      await stage.until(
        'the activation',
        () => stage.client.list(below, { limit: 1 }),
        ({ value }) => value.length > 0,
      )
    })
    await step('  receipt', () => stage.client.receipt(id))
  }
  await step('roll back', () => signed('alice', 'rollback', id))
  await step('  receipt', () => stage.client.receipt(id))
  return longestMs
}
