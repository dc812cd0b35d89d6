/**
 * `npm run trials`: proposes mistakes and their harmless twins to real programs on a cluster of three nodes, and counts
 * what the approvers see (docs/internals/accuracy.md#trials).
 *
 * Exits with 1 if a case could not be run, a twin is flagged, or a mistake is missed that the program itself rejects.
 * Times are printed, and never decide the exit code.
 */
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { groupedBy } from '../../../src/base/grouped-by.js'
import { ProcessCluster } from '../harness/process-cluster.js'
import { closingAfter } from '../outages/shop-cluster.js'
import { readCases, serviceKeyOf, sourceFolder, type Case } from './cases.js'
import { LiveService } from './live-service.js'
import { addedVariables, additions } from './production.js'
import { commandOf, searchPath } from './programs.js'
import { review, type Review } from './review.js'
import { findFault, tableOf, type Tried } from './table.js'

const usage = `Usage: npm run trials -- [FILE.jsonl ...] [options]
  FILE.jsonl        cases as cluster/testing/trials/cases.ts describes them (default: those in cluster/testing/trials/cases/).
                    Their commands run on this machine, so use only files that you trust
  --only NAME,...   ids of cases, or names of programs
  --files KIND      plain, or full: with a secret, a host name, a certificate and a log path (default: both)`

interface Column {
  readonly name: string
  readonly cases: readonly Case[]
  readonly isFull: boolean
}

function readColumns(): readonly Column[] {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { only: { type: 'string' }, files: { type: 'string' } },
  })
  const kinds = ['plain', 'full'].filter((kind) => kind === (values.files ?? kind))
  if (kinds.length === 0) throw new Error('--files is plain or full.')
  const own = ['reported', 'invented'].map((name) => `${sourceFolder}/cases/${name}.jsonl`)
  const names = values.only?.split(',')
  const isNamed = (one: Case, name: string): boolean => name === one.id || name === one.program
  const columns = (positionals.length > 0 ? positionals : own).flatMap((file) => {
    const cases = readCases(file).filter((one) => names?.some((name) => isNamed(one, name)) ?? true)
    const set = path.basename(file, '.jsonl')
    return kinds.map((kind) => ({ name: `${set}, ${kind}`, cases, isFull: kind === 'full' }))
  })
  const all = columns.flatMap(({ cases }) => cases)
  const unknown = names?.find((name) => !all.some((one) => isNamed(one, name)))
  if (unknown !== undefined) throw new Error(`No case or program is named ${unknown}.`)
  if (all.length === 0) throw new Error('There is no case.')
  return columns.filter(({ cases }) => cases.length > 0)
}

function checkInstalled({ validator, start }: Case): void {
  for (const line of ['bwrap', 'openssl', validator ?? 'sh', start ?? 'sh']) {
    const [tool = ''] = commandOf(line)
    const { status } = spawnSync('sh', ['-c', 'command -v "$0"', tool], {
      env: { PATH: searchPath },
    })
    if (status !== 0) throw new Error(`Install ${tool}, or choose other cases with --only.`)
  }
}

function print(title: string, { verdict, seconds, text }: Review): void {
  const time = seconds === undefined ? '' : `, ${seconds.toFixed(1)} s`
  console.log(`${title}: ${verdict}${time}\n${text.replaceAll(/^/gm, '    ')}`)
}

const faults: string[] = []
let serviceCount = 0

/** The cases share one service. If that cannot be run, the other services still are. */
async function tryService(
  harness: ProcessCluster,
  { name, cases, isFull }: Column,
): Promise<readonly Tried[]> {
  const first = cases[0] as Case
  const added = first.exec ? addedVariables : additions[first.program]
  if (isFull && !added) {
    console.log(
      `${first.program} has no full file. Add it to cluster/testing/trials/production.ts.`,
    )
    return []
  }
  serviceCount += 1
  const id = `${first.program}-${serviceCount}`
  const service = new LiveService(harness, id, first, isFull ? added : undefined)
  const all: Tried[] = []
  try {
    checkInstalled(first)
    await service.start()
    for (const one of cases) {
      const after = await review(harness, service, one, 'after')
      print(`${one.id} (${name})`, after)
      const twin = await review(harness, service, one, 'twin')
      print('  its twin', twin)
      all.push({ one, after, twin })
      const fault = findFault({ one, after, twin })
      if (fault) faults.push(`${one.id} (${name}): ${fault}.`)
    }
  } catch (thrown) {
    console.log(`${id}: ${String(thrown)}\n${await service.machine.readOutput()}`)
    faults.push(`${id} (${name}): ${cases.length - all.length} of its cases could not be run.`)
  } finally {
    service.machine.stop()
  }
  return all
}

let columns: readonly Column[]
try {
  columns = readColumns()
} catch (thrown) {
  console.error(`${(thrown as Error).message}\n${usage}`)
  process.exit(2)
}

await closingAfter(await ProcessCluster.open(), async (harness) => {
  // `import` remembers each copy of a file there.
  process.env['XDG_STATE_HOME'] = path.join(harness.directory, '..', 'state')
  const results = new Map<string, readonly Tried[]>()
  for (const column of columns) {
    const all: Tried[] = []
    for (const cases of groupedBy(column.cases, serviceKeyOf).values())
      all.push(...(await tryService(harness, { ...column, cases })))
    results.set(column.name, all)
  }
  console.log(['', tableOf(results), '', ...faults].join('\n'))
})
process.exitCode = faults.length === 0 ? 0 : 1
