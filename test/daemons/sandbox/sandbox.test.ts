// @slow
import { chmodSync, existsSync, readdirSync, symlinkSync } from 'node:fs'
import t from 'tap'
import { skipWithoutBubblewrap as skip } from '../../support/bubblewrap.js'
import { folderWith, mebibyte, open, poll, startShell, stdoutOf } from './harness.js'

await t.test('commands report their ending and bounded output', { skip }, async (t) => {
  const sandbox = await open({}, t)
  const failing = startShell(sandbox, 'echo out >/dev/stdout; echo complaint >/dev/stderr; exit 3')
  t.same(await failing.ended, { code: 3 })
  t.equal(failing.stdout(), 'out\n')
  t.match(failing.output(), 'complaint')
  t.match(
    await sandbox.start({ program: '/none', parameters: [], folder: '/', variables: {} }).ended,
    { error: /ENOENT/ },
  )

  const long = await stdoutOf(startShell(sandbox, 'mkfifo fifo; seq 100000 | tee log'))
  for (const text of [long, (await sandbox.read('/tmp/log'))!]) {
    t.match(text, /^1\n2\n.*\[\.\.\.\].*\n100000\n?$/s)
    t.ok(text.length < 66_000)
  }
  t.equal(await sandbox.read('/tmp/fifo'), undefined)

  const waiting = startShell(sandbox, 'exec sleep 600')
  waiting.kill()
  t.same(await waiting.ended, { signal: 'SIGKILL' })
  t.notOk(await sandbox.hasProcesses())
  await startShell(sandbox, 'sleep 600 &').ended
  t.ok(await sandbox.hasProcesses())
})

await t.test('a server on a low port answers under a stand-in name', { skip }, async (t) => {
  const sandbox = await open({ hosts: ['shop.test'] }, t)
  const server = startShell(
    sandbox,
    `"$NODE" -e "http.createServer((q, a) => q.url === '/' && a.writeHead(302, { location: '/x' }).end('moved')).listen(80, '127.0.0.1', () => console.log('up'))"`,
  )
  await poll(() => server.output() !== '')
  t.same(await sandbox.request(new URL('http://shop.test/'), 20_000), {
    status: 302,
    body: 'moved',
    location: '/x',
  })
  t.same(await sandbox.request(new URL('http://shop.test/silent'), 100), {
    error: 'timed out after 0.1 s',
  })
})

await t.test('chosen paths stay inside, also through links', { skip }, async (t) => {
  const top = folderWith(t, {
    'app/node_modules/a/code': 'code ',
    'app/users': 'named ',
    'outside/kept': '',
    'tool/bin/run': '#!/bin/sh\ncat "${0%/*}/../lib/part"',
    'tool/lib/part': 'installed',
  })
  symlinkSync(`${top}/outside`, `${top}/app/out`)
  symlinkSync('app', `${top}/current`)
  chmodSync(`${top}/app/users`, 0o600)
  const app = `${top}/current`
  const content = Buffer.from('given ')
  const sandbox = await open(
    {
      folders: [app],
      programs: [`${top}/tool/bin/run`],
      files: [`${app}/out/a`, `/../..${top}/outside/b`, `${app}/node_modules/a/new`].map(
        (path) => ({ path, content }),
      ),
      scratch: [`${app}/out/logs`, `/proc/self/root${top}/outside/c`, `${app}/users/below`],
      copies: [{ from: `${app}/users`, to: `${app}/users` }],
    },
    t,
  )
  const script = 'touch out/logs/x && cat out/a out/b node_modules/a/* users && ../tool/bin/run'
  t.equal(
    await stdoutOf(startShell(sandbox, script, app)),
    'given given code given named installed',
  )
  await t.rejects(
    open({ files: [{ path: `/proc/self/root${top}/outside/d`, content }] }),
    /cannot have a file at/,
  )
  t.same(readdirSync(`${top}/outside`), ['kept'])
  t.same(readdirSync(`${top}/app/node_modules/a`), ['code'])
})

for (const [what, limit, mebibytes, script] of [
  [
    'processes that are too large together',
    'memory',
    96,
    'for n in 1 2 3 4; do dd if=/dev/zero bs=30M count=1 | sleep 600 & done',
  ],
  ['files in /tmp and /dev/shm', 'disk', 128, 'head -c 40M /dev/zero | tee /tmp/a > /dev/shm/b'],
  ['too many processes', 'processes', 1024, 'mkfifo f; for n in $(seq 1025); do : <f & done'],
] as const) {
  await t.test(`${what} end the trial`, { skip }, async (t) => {
    const sandbox = await open({ memoryBytes: mebibytes * mebibyte }, t)
    await startShell(sandbox, `${script}; sleep 600`).ended
    t.equal(sandbox.exceeded(), limit)
    t.match(await startShell(sandbox, 'true').ended, { error: /exceeded its limit/ })
    t.notOk(await sandbox.hasProcesses())
  })
}

await t.test('an abort ends the commands', { skip }, async (t) => {
  const stop = new AbortController()
  const running = startShell(await open({ signal: stop.signal }, t), 'sleep 600')
  stop.abort()
  t.same(await running.ended, { error: 'the sandbox was closed' })
  await t.rejects(open({ signal: stop.signal }), { name: 'AbortError' })
})

await t.test('a trial that stops or ends its driver blocks nobody', { skip }, async (t) => {
  t.match(await startShell(await open({}, t), 'kill -9 $PPID; sleep 600').ended, { error: String })
  const sandbox = await open({}, t)
  const running = startShell(sandbox, 'kill -STOP $PPID; sleep 600')
  await poll(() => sandbox.hasProcesses())
  await sandbox.close()
  t.same(await running.ended, { error: 'the sandbox was closed' })
})

for (const [program, option, settings] of [
  ['nginx', '-c', 'user www-data; events {} http { server { listen 127.0.0.1:80; return 204; } }'],
  [
    'haproxy',
    '-f',
    'global\n daemon\n user nobody\n chroot /tmp\n maxconn 10\nfrontend a\n mode http\n bind 127.0.0.1:80\n http-request return status 204\n',
  ],
] as const) {
  const lacks =
    !existsSync(`/usr/sbin/${program}`) && `needs ${program} (apt-get install ${program})`
  await t.test(
    `${program} starts with settings that were written for root`,
    { skip: skip || lacks },
    async (t) => {
      const sandbox = await open(
        { files: [{ path: '/etc/shop.conf', content: Buffer.from(settings) }] },
        t,
      )
      t.same(await startShell(sandbox, `${program} ${option} /etc/shop.conf`).ended, { code: 0 })
      t.match(await sandbox.request(new URL('http://127.0.0.1/'), 20_000), { status: 204 })
    },
  )
}
