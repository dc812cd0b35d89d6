/**
 * `npm run crash-points`: every life of crash-lives.ts and of audit-log-crash-points.ts, ended before
 * each of its disk operations and with each cut of the power. `--only TEXT` takes those whose name contains it, `--json` prints one
 * object. The last line sums up; the exit status is 1 when a start found what it must not.
 */
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { auditLogCrashPoints, auditLogLives } from './audit-log/audit-log-crash-points.js'
import { lives } from './crash-lives.js'
import { crashPointsOf, cuts, type CrashPoints } from './crash-points.js'

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    json: { type: 'boolean', default: false },
  },
})
const sweeps: readonly {
  readonly name: string
  readonly run: (folder: string) => Promise<CrashPoints>
}[] = [
  ...lives.map((life) => ({
    name: life.name,
    run: (folder: string) => crashPointsOf(life, folder),
  })),
  ...Object.keys(auditLogLives).map((name) => ({
    name: `audit log: ${name}`,
    run: () => auditLogCrashPoints(name),
  })),
]
const chosen = sweeps.filter(({ name }) => name.includes(values.only))
/** The power is cut in this program's mind: a real disk would only make it slow. */
const base = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()
const startedMs = performance.now()
const failures: string[] = []
let points = 0
for (const { name, run } of chosen) {
  const folder = await mkdtemp(join(base, 'countersign-crash-points-'))
  try {
    const found = await run(folder)
    points += found.points
    failures.push(...found.failures)
    if (values.json) continue
    console.log(`${String(found.points).padStart(6)}  ${name}`)
    for (const failure of found.failures) console.log(`FAILED ${failure}`)
  } catch (thrown) {
    // The other lives go on, and the last line sums up all the same.
    failures.push(`${name}: ${thrown instanceof Error ? (thrown.stack ?? '') : String(thrown)}`)
    if (!values.json) console.log(`FAILED ${failures.at(-1) ?? ''}`)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
const seconds = Math.round((performance.now() - startedMs) / 100) / 10
if (values.json) {
  console.log(JSON.stringify({ lives: chosen.length, points, seconds, failures }))
} else {
  console.log(
    `${points} crash points in ${chosen.length} lives, each life with ` +
      `${Object.keys(cuts).length} cuts of the power, in ${seconds} s; ` +
      (failures.length === 0 ? 'none failed' : `${failures.length} FAILED`),
  )
}
process.exitCode = failures.length === 0 && points > 0 ? 0 : 1
