/**
 * Stops every history of crash-lives.ts and audit-log-crash-points.ts before each of its disk
 * operations, with each kind of power cut. `--only TEXT` selects histories by name, and `--json` prints one object. The
 * exit code is 1 if a start found wrong data.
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
/** Power cuts are simulated, so a real disk would only be slower. */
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
    // The other histories still run, and the summary is still printed.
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
