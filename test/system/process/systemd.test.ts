// @slow
/**
 * The unit of systemd lets a node make every system call that it needs. systemd itself has to be process 1, so the
 * calls of a whole life are traced (Debian's `strace`) and held against what the unit allows (`systemd-analyze`).
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { readRepositoryFile } from '../../support/repository.js'

const unit = readRepositoryFile('cluster/systemd/countersign@.service')
const valueOf = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1] ?? ''

/** Every call that `SystemCallFilter` allows: groups begin with "@" and hold others. */
function allowedCalls(filter: string): ReadonlySet<string> {
  const allowed = new Set<string>()
  const open = filter.split(' ')
  for (let name = open.pop(); name !== undefined; name = open.pop()) {
    if (!name.startsWith('@')) allowed.add(name)
    else {
      const shown = spawnSync('systemd-analyze', ['syscall-filter', name], { encoding: 'utf8' })
      const [, ...lines] = shown.stdout.split('\n').map((line) => line.trim())
      open.push(...lines.filter((line) => line !== '' && !line.startsWith('#')))
    }
  }
  return allowed
}

const canTrace =
  spawnSync('strace', ['-f', '--seccomp-bpf', '-o', '/dev/null', 'true']).status === 0 &&
  spawnSync('systemd-analyze', ['syscall-filter', '@pkey']).status === 0
const skip = canTrace ? false : 'needs strace and systemd-analyze, and the right to trace'

await t.test('the filter of system calls lets a node live', { skip }, async (t) => {
  const directory = path.join(t.testdir(), 'cluster')
  const [host = ''] = loopbackHosts(1)
  const made = await runProgram(['init', '--example', '--dir', directory, '--node', `one=${host}`])
  t.equal(made.code, 0, made.stderr)
  const folder = path.join(directory, 'nodes/one')
  const config = path.join(folder, 'node.json')
  const written = JSON.parse(readFileSync(config, 'utf8')) as object
  writeFileSync(config, JSON.stringify({ ...written, raft: { snapshotEntries: 1 } }))

  // Only calls outside of the filter stop the process. `execve` is left among them, so that the trace names the
  // process and is never empty.
  const filter = [...allowedCalls(valueOf('SystemCallFilter'))].filter((call) => call !== 'execve')
  const others = `trace=!${filter.map((call) => `?${call}`).join(',')}`
  for (const run of ['first-start', 'restart']) {
    const trace = path.join(t.testdirName, `${run}.txt`)
    const how = ['-f', '-qq', '--seccomp-bpf', '-o', trace, '-e', others, '-e', 'signal=none']
    const node = [process.execPath, programPath, 'node', '--config', config]
    const strace = spawn('strace', [...how, ...node], { stdio: 'ignore' })
    const ended = once(strace, 'exit')
    const isReady = () =>
      fetch(`http://${host}:7300/readyz`).then(
        (answer) => answer.ok,
        () => false,
      )
    while (strace.exitCode === null && !(await isReady())) await delay(50)
    const change = `propose --as alice --set /prod/${run}=1 --reason Test --yes --dir`
    const proposed = await runProgram([...change.split(' '), directory])
    t.equal(proposed.code, 0, proposed.stderr)
    while (readdirSync(path.join(folder, 'data/snapshots')).length === 0) await delay(50)
    const [start = ''] = readFileSync(trace, 'utf8').split('\n')
    process.kill(Number.parseInt(start, 10), 'SIGTERM')
    t.same(await ended, [0, null], 'it stops cleanly')
    const [, ...refused] = readFileSync(trace, 'utf8').trim().split('\n')
    t.same(refused, [], run)
  }
})

await t.test('systemd knows every line of the unit', { skip }, (t) => {
  // The program is not where the unit expects it, and no user is made for it here.
  const file = path.join(t.testdir(), 'countersign@.service')
  writeFileSync(file, unit.replace(/^ExecStart=\S+/m, `ExecStart=${process.execPath}`))
  const verified = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' })
  t.equal(verified.stderr, '')
  t.equal(verified.status, 0)
  t.end()
})

await t.test('systemd knows every line of the backup and its timer', { skip }, (t) => {
  const folder = t.testdir()
  const files = ['countersign-backup.service', 'countersign-backup.timer'].map((name) => {
    const text = readRepositoryFile(`cluster/systemd/${name}`)
    const file = path.join(folder, name)
    writeFileSync(file, text.replace(/^ExecStart=\S+/m, `ExecStart=${process.execPath}`))
    return file
  })
  const verified = spawnSync('systemd-analyze', ['verify', ...files], { encoding: 'utf8' })
  t.same([verified.status, verified.stderr], [0, ''])
  t.end()
})

await t.test(
  'the units for services, edges and couriers are valid, and so are their commands',
  { skip },
  async (t) => {
    const folder = t.testdir()
    for (const kind of ['exec', 'agent@', 'files@', 'edge', 'courier']) {
      const name = `countersign-${kind}.service`
      const text = readRepositoryFile(`cluster/systemd/${name}`)
      const file = path.join(folder, name)
      writeFileSync(file, text.replace('/usr/bin/node', process.execPath))
      const verified = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' })
      t.same([verified.status, verified.stderr], [0, ''], name)

      const [, line = ''] = /main\.js (.*)/.exec(text.replaceAll('\\\n', '')) ?? []
      const words = line.split(/ +/).map((word) => word.replace(/\/(etc|var)\//, `${folder}$&`))
      const { stderr } = await runProgram(words)
      t.match(stderr, '/etc/countersign/', 'the command only lacks its files')
      // A courier takes its routes from its files, so without them it asks for arguments.
      if (kind === 'courier') t.match(stderr, 'is not the folder of a courier')
      else t.notMatch(stderr, 'USAGE')
    }
  },
)
