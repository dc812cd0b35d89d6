// @slow
/** A unit with a real memory limit runs trials that want more. The test makes its cgroups inside its own. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { attempt, listFolder, readText } from '../../../src/daemons/host-files.js'
import { cgroupsOf } from '../../../src/daemons/sandbox/limits/cgroups.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { mebibyte } from './harness.js'

const [own = ''] = cgroupsOf('memory')
const unit = `${own}/countersign-test-${process.pid}`
const limitBytes = 512 * mebibyte
const isMade =
  existsSync(`${own}/memory.limit_in_bytes`) &&
  attempt(() => mkdirSync(unit, { recursive: true })) !== undefined
const skip = skipWithoutBubblewrap || (!isMade && 'needs to make a memory cgroup of version 1')
if (isMade) {
  t.teardown(() => rmdirSync(unit))
  writeFileSync(`${unit}/memory.limit_in_bytes`, String(limitBytes))
}

const groups = (): string[] =>
  listFolder(unit).flatMap((entry) => (entry.isDirectory() ? entry.name : []))

async function tryIn(t: Test, group: string, ...words: string[]): Promise<unknown> {
  mkdirSync(`${unit}/${group}`)
  t.teardown(() => groups().forEach((name) => rmdirSync(`${unit}/${name}`)))
  const program = fileURLToPath(new URL('live-unit.js', import.meta.url))
  const enter = ['-ec', 'echo $$ > "$0"; exec "$@"', `${unit}/${group}/cgroup.procs`]
  const { stdout } = await promisify(execFile)('sh', [
    ...enter,
    process.execPath,
    program,
    ...words,
  ])
  t.same(groups(), [group], 'the trial leaves no cgroup')
  return JSON.parse(stdout)
}

const hold = (size: string): string => `dd if=/dev/zero bs=${size} count=1 | sleep 600`
const greedy = {
  'a fast allocator': 'exec dd if=/dev/zero of=/dev/null bs=1G',
  'many small children': `for n in $(seq 150); do ${hold('4M')} & done; wait`,
  'files and a process together': `head -c 55M /dev/zero > /dev/shm/a; ${hold('100M')}`,
}

for (const [what, script] of Object.entries(greedy)) {
  await t.test(`a delegated cgroup stops ${what}`, { skip }, async (t) => {
    writeFileSync(`${unit}/memory.max_usage_in_bytes`, '0')
    t.has(await tryIn(t, 'countersign-live', script), { exceeded: 'memory', isAlive: true })
    t.ok(
      Number(readText(`${unit}/memory.max_usage_in_bytes`)) < limitBytes,
      'the replica never ran out',
    )
  })

  await t.test(`without one, the service outlives ${what}`, { skip }, async (t) => {
    const result = await tryIn(t, 'plain', script)
    t.has(result, { isAlive: true })
    // The kernel may be faster than the watcher. Either way, the trial cannot tell.
    t.match(JSON.stringify(result), /"exceeded":"memory"|SIGKILL|the sandbox has ended/)
  })
}

for (const [program, option] of [
  [process.execPath, '-e 0'],
  ['/usr/bin/java', '-version'],
  ['/usr/bin/go', 'version'],
] as const) {
  const lacks = !existsSync(program) && `needs ${program}`
  for (const group of ['countersign-live', 'plain']) {
    await t.test(
      `${program} starts in a small trial (${group})`,
      { skip: skip || lacks },
      async (t) => {
        t.same(await tryIn(t, group, `${program} ${option}`, program), {
          ending: { code: 0 },
          isAlive: true,
        })
      },
    )
  }
}
