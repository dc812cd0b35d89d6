// @integration
import { readdirSync, symlinkSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import t from 'tap'
import { replaceWithDraft } from '../../../src/base/replace-file.js'
import { allowanceOf, CpuBudget } from '../../../src/daemons/sandbox/limits/allowance.js'
import { DriverLink } from '../../../src/daemons/sandbox/driver-link.js'
import { Headroom } from '../../../src/daemons/sandbox/limits/headroom.js'
import { findIsolation, isVisible } from '../../../src/daemons/sandbox/index.js'
import { folderWith, mebibyte, specOf } from './harness.js'

const skip = process.platform !== 'linux' && 'needs Linux'

await t.test('a missing or refusing bubblewrap is explained', { skip }, async (t) => {
  const top = folderWith(t, {
    'bin/bwrap': '#!/bin/sh\necho "bwrap: No permissions to create new namespace" >&2; exit 1',
  })
  t.match(await findIsolation({ PATH: top }), {
    kind: 'missing',
    why: /apt-get install bubblewrap/,
  })
  t.match(await findIsolation({ PATH: `${top}/bin` }), {
    kind: 'missing',
    why: /create new namespace\. Allow/,
  })
})

await t.test(
  'only public files of the service and its programs are visible',
  { skip },
  async (t) => {
    const visible = ['app/page', 'app/node_modules/a/token.json', 'tool/bin/run', 'tool/lib/part']
    const others = ['app/.env', 'app/.git/config', 'app/data/key', 'tool/var/state', 'other/file']
    const top = folderWith(
      t,
      Object.fromEntries([...visible, ...others].map((name) => [name, '#!/bin/sh'])),
    )
    symlinkSync('loop', `${top}/app/loop`)
    const spec = specOf({
      folders: ['/', '/tmp', `${top}/app`],
      programs: [`${top}/tool/bin/run`],
      hidden: [`${top}/app/data/key`],
      copies: [{ from: `${top}/app/data`, to: `${top}/app/data` }],
    })
    for (const name of [...visible, ...others, 'app/loop', 'app/missing'])
      t.equal(await isVisible(spec, `${top}/${name}`), visible.includes(name), name)
  },
)

await t.test('a copied folder comes without the draft of a live file', { skip }, async (t) => {
  const top = folderWith(t, {})
  const spec = specOf({ hidden: [`${top}/live.conf`], copies: [{ from: top, to: top }] })
  await replaceWithDraft(`${top}/live.conf`, async () => {
    const seen = readdirSync(top).map((name) => isVisible(spec, `${top}/${name}`))
    t.same(await Promise.all(seen), [false])
  })
})

function headroomOf(
  cgroups: string,
  inGroups: Record<string, string | number>,
  load = 0,
): Headroom {
  const files: Record<string, string> = {
    '/proc/self/cgroup': cgroups,
    '/proc/self/status': 'Cpus_allowed_list:\t0-3',
    '/proc/stat': 'cpu0 0\ncpu1 0\ncpu2 0\ncpu3 0',
    '/proc/meminfo': 'MemAvailable: 8388608 kB',
    '/proc/loadavg': `${load} 0 0 1/100 1`,
  }
  return new Headroom(
    (file) => files[file] ?? String(inGroups[file.replace('/sys/fs/cgroup/', '')] ?? ''),
  )
}

await t.test('a trial gets half of what its cgroups have left', async (t) => {
  const second = headroomOf('0::/a/b', {
    'a/b/memory.max': 'max',
    'a/memory.max': 500 * mebibyte,
    'a/memory.current': 400 * mebibyte,
    'a/memory.stat': `inactive_file ${100 * mebibyte}`,
    'a/b/pids.max': 300,
    'a/b/pids.current': 100,
    'a/cpu.max': '50000 100000',
  })
  const first = headroomOf('1:memory:/a\n2:pids:/a\n3:cpu,cpuacct:/a', {
    'memory/memory.limit_in_bytes': 500 * mebibyte,
    'memory/memory.usage_in_bytes': 300 * mebibyte,
    'pids/pids.max': 200,
    'cpu/cpu.cfs_quota_us': 50000,
    'cpu/cpu.cfs_period_us': 100000,
  })
  for (const headroom of [first, second]) {
    const { memoryBytes, threads, cores } = allowanceOf(1024 * mebibyte, headroom)
    t.same(
      [memoryBytes, threads, cores.length, headroom.cpuPools[1]?.cores],
      [100 * mebibyte, 100, 1, 0.5],
    )
  }
  t.throws(() => allowanceOf(mebibyte, headroomOf('0::/', { 'memory.max': 10 * mebibyte })), {
    code: 'CANCELLED',
    message: /too near its limit/,
  })
})

await t.test('priority is idle unless the trial would starve', async (t) => {
  t.ok(allowanceOf(mebibyte, headroomOf('', {})).isIdle)
  t.notOk(allowanceOf(mebibyte, headroomOf('', {}, 4)).isIdle)
})

await t.test('a busy trial gets half of the spare quota, and at least a tenth', async (t) => {
  for (const [liveShare, percent] of [
    [0, 50],
    [0.6, 20],
    [1, 10],
  ] as const) {
    let usedMs = 0
    let runs = 0
    const budget = new CpuBudget([{ cores: 1, isQuota: true, usedMs: () => usedMs }])
    for (let look = 0; look < 1000; look++) {
      const trialMs = budget.creditMs < 0 ? 0 : 40
      if (trialMs > 0) runs += 1
      usedMs += 40 * liveShare + trialMs
      budget.charge(40, trialMs)
    }
    t.equal(Math.round(runs / 10), percent)
  }
})

await t.test('garbage from the driver ends the calls', async (t) => {
  for (const garbage of ['null\n', '{"id":7,"result":{}}\n', 'x'.repeat(mebibyte)]) {
    const output = new PassThrough()
    const link: DriverLink = new DriverLink(new PassThrough(), output, () => link.end('garbage'))
    const { result } = link.call({ kind: 'ping' })
    output.write(garbage)
    t.same(await result, { error: 'garbage' })
  }
})
