// @integration
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import t, { type Test } from 'tap'
import { replaceWithDraft } from '../../../src/base/replace-file.js'
import { allowanceOf } from '../../../src/daemons/sandbox/limits/allowance.js'
import { DriverLink } from '../../../src/daemons/sandbox/driver-link.js'
import {
  delegatedCgroup,
  enterCgroup,
  hasRunOutOfMemory,
  whyNotBesideService,
} from '../../../src/daemons/sandbox/limits/cgroups.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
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

/** Returns a folder with a made-up /proc and /sys. */
function machineOf(
  t: Test,
  cgroups: string,
  inGroups: Record<string, string | number>,
  load = 0,
): string {
  const files: Record<string, string> = {
    '/proc/self/cgroup': cgroups,
    '/proc/self/status': 'Cpus_allowed_list:\t0-3',
    '/proc/stat': 'cpu0 0\ncpu1 0\ncpu2 0\ncpu3 0',
    '/proc/meminfo': 'MemAvailable: 8388608 kB',
    '/proc/loadavg': `${load} 0 0 1/100 1`,
  }
  for (const [name, text] of Object.entries(inGroups))
    files[`/sys/fs/cgroup/${name}`] = String(text)
  return folderWith(t, files)
}

await t.test('a trial gets half of what its cgroups have left', async (t) => {
  const second = machineOf(t, '0::/a/b', {
    'a/b/memory.max': 'max',
    'a/memory.max': 500 * mebibyte,
    'a/memory.current': 400 * mebibyte,
    'a/memory.stat': `inactive_file ${100 * mebibyte}`,
    'a/b/pids.max': 300,
    'a/b/pids.current': 100,
    'a/cpu.max': '50000 100000',
  })
  const first = machineOf(t, '1:memory:/a\n2:pids:/a\n3:cpu,cpuacct:/a', {
    'memory/memory.limit_in_bytes': 500 * mebibyte,
    'memory/memory.usage_in_bytes': 300 * mebibyte,
    'pids/pids.max': 200,
    'cpu/cpu.cfs_quota_us': 50000,
    'cpu/cpu.cfs_period_us': 100000,
  })
  for (const machine of [first, second]) {
    const { memoryBytes, threads, cores, cpuShare } = allowanceOf(1024 * mebibyte, machine)
    t.same([memoryBytes, threads, cores.length, cpuShare], [100 * mebibyte, 100, 1, 0.25])
  }
  const throttled = machineOf(t, '0::/', { 'memory.max': 'max', 'memory.high': 200 * mebibyte })
  t.equal(allowanceOf(1024 * mebibyte, throttled).memoryBytes, 100 * mebibyte, 'below MemoryHigh=')
  t.throws(() => allowanceOf(mebibyte, machineOf(t, '0::/', { 'memory.max': 10 * mebibyte })), {
    code: 'CANCELLED',
    message: /too near its limit/,
  })
})

await t.test('priority is idle unless the trial would starve', async (t) => {
  t.ok(allowanceOf(mebibyte, machineOf(t, '', {})).isIdle)
  t.notOk(allowanceOf(mebibyte, machineOf(t, '', {}, 4)).isIdle)
})

await t.test('a delegated cgroup of version 2 gets the limits', async (t) => {
  const files = { 'shop/cgroup.subtree_control': '' }
  t.equal(delegatedCgroup(machineOf(t, '0::/shop', files)), undefined, 'writable is not enough')
  const machine = machineOf(t, '0::/shop/countersign-live', files)
  const group = enterCgroup(delegatedCgroup(machine)!, '7', { memoryBytes: 4096, cpuShare: 0.25 })
  t.equal(group, `${machine}/sys/fs/cgroup/shop/trial-7`)
  t.same(
    ['memory.max', 'cpu.max', 'cgroup.procs'].map((name) =>
      readFileSync(`${group}/${name}`, 'utf8'),
    ),
    ['4096', '25000 100000', '7'],
  )
  for (const kills of [0, 1]) {
    writeFileSync(`${group}/memory.events`, `max 9\noom 1\noom_kill ${kills}\n`)
    t.equal(hasRunOutOfMemory(group), kills > 0)
  }
})

await t.test(
  "the manual's unit turns the controllers off, only in a delegated cgroup",
  async (t) => {
    const manual = readRepositoryFile('docs/reference/trials.md')
    const [, line = ''] = /^ExecStopPost=-\/bin\/sh -c '(.*)'$/m.exec(manual) ?? []
    const controllersAfterStop = (own: string): string => {
      const machine = machineOf(t, `0::${own}\n`, {
        [`${own}/cgroup.procs`]: '',
        'slice/cgroup.subtree_control': 'cpu memory',
        'slice/shop/cgroup.subtree_control': 'cpu memory',
        'slice/shop/countersign-live/cgroup.procs': '',
      })
      spawnSync('sh', ['-c', line.replaceAll('$$', '$').replace(/\/(sys|proc)\//g, `${machine}$&`)])
      return ['slice', 'slice/shop']
        .map((group) => readFileSync(`${machine}/sys/fs/cgroup/${group}/cgroup.subtree_control`))
        .join(', ')
    }
    // In a delegated unit, systemd runs the line in `.control`.
    t.equal(controllersAfterStop('/slice/shop/.control'), 'cpu memory, -cpu -memory\n')
    t.equal(controllersAfterStop('/slice/shop'), 'cpu memory, cpu memory')
  },
)

await t.test('no trial runs beside a service that the kernel would end with it', async (t) => {
  const why = (own: string, endsAll: number): string | undefined =>
    whyNotBesideService(machineOf(t, `0::${own}`, { 'memory.oom.group': `${endsAll}\n` }))
  for (const own of ['/', '/inner']) t.match(why(own, 1), /separate pod/)
  t.equal(why('/', 0), undefined)
  t.equal(why('/countersign-live', 1), undefined)
})

await t.test('systemd keeps the shipped units when the kernel ends a trial', async (t) => {
  for (const name of ['exec', 'agent@']) {
    const unit = `${repositoryRoot}/cluster/systemd/countersign-${name}.service`
    t.match(readFileSync(unit, 'utf8'), /^OOMPolicy=continue$/m)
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
