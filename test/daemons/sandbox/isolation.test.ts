// @slow
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import {
  chmodSync,
  closeSync,
  linkSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type AddressInfo, type ListenOptions } from 'node:net'
import { build } from 'esbuild'
import t from 'tap'
import { readText } from '../../../src/daemons/host-files.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { repositoryRoot } from '../../support/repository.js'
import { folderWith, poll } from './harness.js'

const key = generateKeyPairSync('ed25519')
  .privateKey.export({ type: 'pkcs8', format: 'pem' })
  .toString()
const ordinary = { uid: 54321, gid: 54321 }
const isRoot = process.getuid?.() === 0

const connector = `
for (const target of JSON.parse(process.argv[2]))
  require('net').connect(target).on('connect', () => console.log('reached')).on('error', () => console.log('refused'))`

for (const user of isRoot ? [undefined, ordinary] : [undefined]) {
  const skip =
    skipWithoutBubblewrap ||
    (spawnSync(process.execPath, ['-v'], { ...user }).status !== 0 &&
      'needs a Node that every user may run')

  await t.test(
    `a trial of ${isRoot && !user ? 'root' : 'an ordinary user'}`,
    { skip },
    async (t) => {
      const secrets = {
        'outside/plain': 'secret',
        'app/private': 'secret',
        'app/.env': 'secret',
        'app/key-in.conf': key,
        'app/cluster/identity': 'secret',
        'app/node_modules/a/private': 'secret',
        'app/node_modules/b/server.pem': key,
        'app/node_modules/c/live.conf': 'secret',
      }
      const top = folderWith(t, {
        ...secrets,
        'app/data/state': 'live',
        'app/node_modules/d/code': 'live',
        'app/node_modules/e/code': 'live',
        'app/connect.cjs': connector,
      })
      const app = `${top}/app`
      for (const file of ['private', 'node_modules/a/private']) chmodSync(`${app}/${file}`, 0o640)
      for (const file of ['data/state', 'node_modules/d/code']) chmodSync(`${app}/${file}`, 0o666)
      const rendered = `${app}/node_modules/c/live.conf`
      symlinkSync(`${top}/outside/plain`, `${app}/link`)
      linkSync(rendered, `${app}/hard-link`)
      execFileSync('mkfifo', ['-m', '666', `${app}/fifo`, `${app}/node_modules/e/fifo`])

      const listen = async (options: ListenOptions): Promise<object> => {
        const server = createServer((socket) => socket.end()).listen(options)
        t.teardown(() => void server.close())
        await once(server, 'listening')
        return options.path ? options : { ...options, port: (server.address() as AddressInfo).port }
      }
      const targets = JSON.stringify([
        await listen({ host: '127.0.0.1', port: 0 }),
        await listen({ path: `\0${top}` }),
        await listen({ path: `${app}/socket`, writableAll: true }),
        await listen({ path: `${app}/node_modules/e/socket`, writableAll: true }),
      ])

      // The other user may be unable to read the repository.
      await build({
        entryPoints: [`${repositoryRoot}/test/daemons/sandbox/worker.ts`],
        outfile: `${top}/worker.mjs`,
        bundle: true,
        platform: 'node',
        format: 'esm',
      })
      if (user) execFileSync('chown', ['-R', `${user.uid}:${user.gid}`, top])
      const inherited = openSync(`${top}/outside/plain`, 'r')
      const spec = { folders: [app], hidden: [`${app}/cluster`, rendered] }
      const worker = spawn(process.execPath, [`${top}/worker.mjs`, JSON.stringify(spec)], {
        ...user,
        cwd: top,
        env: { PATH: process.env['PATH'], TMPDIR: `${top}/outside`, TOKEN: 'of-the-worker' },
        stdio: [
          'ignore',
          'ignore',
          'inherit',
          'ipc',
          ...Array<'ignore'>(56).fill('ignore'),
          inherited,
        ],
      })
      closeSync(inherited)
      t.teardown(() => void worker.kill('SIGKILL'))
      const exited = once(worker, 'exit')
      const next = async (): Promise<string> =>
        String((await Promise.race([once(worker, 'message'), exited]))[0])
      const run = (script: string): Promise<string> => {
        worker.send(script)
        return next()
      }
      t.equal(await next(), 'ready')

      await t.test('has a named user without privileges', async (t) => {
        t.match(await run('id'), /^uid=[1-9]\d*\(/)
        t.match(await run('cat /proc/self/status'), /CapEff:\t0+\n.*NoNewPrivs:\t1\nSeccomp:\t2/s)
        t.equal(await run('unshare --user true || echo refused'), 'refused')
      })

      await t.test('writes only to copies', async (t) => {
        t.equal(await run('echo trial >> data/state; touch data/new; cat data/state'), 'livetrial')
        await run('echo trial > node_modules/d/code; mkdir ../outside; echo trial > link')
        t.equal(readText(`${app}/data/state`), 'live')
        t.equal(readText(`${app}/node_modules/d/code`), 'live')
        t.equal(readText(`${top}/outside/plain`), 'secret')
        t.same(readdirSync(`${app}/data`), ['state'])
        await run('rm ../outside/plain')
      })

      await t.test('reads no key, even one that is replaced meanwhile', async (t) => {
        writeFileSync(`${rendered}.new`, 'secret')
        renameSync(`${rendered}.new`, rendered)
        t.equal(
          await run(
            `cd ..; cat ${Object.keys(secrets).join(' ')} app/link app/hard-link app/node_modules/d/code`,
          ),
          'live',
        )
        t.notMatch(
          await run('cat /proc/*/environ; ls -l /proc/*/fd/'),
          /of-the-worker|outside\/plain/,
        )
      })

      await t.test('reaches no live server', async (t) => {
        const control = spawn(process.execPath, [`${app}/connect.cjs`, targets])
        t.equal((await control.stdout.toArray()).join(''), 'reached\n'.repeat(4))
        t.same(
          (await run(`"$NODE" connect.cjs '${targets}'`)).split('\n'),
          Array(4).fill('refused'),
        )
        t.equal(await run('find . -type p; echo searched'), 'searched')
        t.equal(await run(`kill -0 ${worker.pid!} || echo unknown`), 'unknown')
      })

      await t.test('holds no lock on a live file', async (t) => {
        t.equal(
          await run('exec 9<node_modules/d/code; flock 9 && echo locked; sleep 600 &'),
          'locked',
        )
        t.equal(spawnSync('flock', ['-n', `${app}/node_modules/d/code`, 'true']).status, 0)
      })

      await t.test('cannot raise its priority', async (t) => {
        const show =
          '{ chrt -p $$; taskset -p $$; } | cut -d: -f2; nice; ionice; cat /proc/self/oom_score_adj'
        const before = await run(show)
        t.match(before, /(SCHED_IDLE.*|\n1\d)\nidle\n1000$/s)
        const raise =
          'chrt -o -p 0 $$; renice -n 0 $$; taskset -p ffff $$; ionice -c 2 -p $$; echo 0 > /proc/self/oom_score_adj'
        t.equal(await run(`{ ${raise}; } >/dev/null; ${show}`), before)
      })

      await t.test('leaves nothing when its worker is killed', async (t) => {
        const left = (): string[] =>
          readdirSync('/proc')
            .map((id) => readText(`/proc/${id}/cmdline`))
            .filter((line) => line.includes(top))
        await run(`setsid sh -c 'trap "" TERM HUP; sleep 600; :' ${top}/daemon &`)
        await poll(() => left().some((line) => line.endsWith('/daemon\0')))
        worker.kill('SIGKILL')
        await poll(() => left().length === 0)
        t.same(readdirSync(`${top}/outside`), ['plain'])
        t.notMatch(readFileSync('/proc/self/mountinfo', 'utf8'), top)
      })
    },
  )
}
