// @slow
/** Real processes with odd variables, output that cannot be written, and internal errors. */
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { distPath } from '../../../cluster/testing/harness/program.js'
import { run } from '../../cli/terminal.js'
import { startProgram, type StartOptions } from '../../support/started-program.js'

if (!existsSync('/dev/full')) t.plan(0, 'needs /dev/full')

const cwd = t.testdir()
const [host = ''] = loopbackHosts(1)
const verifier = path.join(distPath, 'src', 'cli', 'receipt', 'verify.mjs')
const verify = 'receipt.proof --genesis .countersign/genesis.json'
const stackTrace = /^\s+at .*:\d+/m

async function finish(
  t: Test,
  line: string,
  options?: Partial<StartOptions>,
): Promise<{ readonly exit: number | string; readonly output: string }> {
  const program = startProgram(t, line.split(' '), { cwd, ...options })
  const exit = await program.ended
  t.notMatch(program.output(), stackTrace, 'no stack trace')
  return { exit, output: program.output() }
}

async function countersign(line: string): Promise<string> {
  const ran = await run([...line.split(' '), '--json', '--timeout=2m'], { workingDirectory: cwd })
  if (ran.exit !== 0) throw new Error(ran.stdout)
  return String(ran.json.result['changeId'])
}

async function activate(setting: string): Promise<string> {
  const id = await countersign(`propose --set=${setting} --title=Set --as=alice --yes`)
  for (const who of ['bob', 'carol']) await countersign(`approve ${id} --as=${who} --yes`)
  return id
}

await countersign(`init --example --node=node-1=${host}`)
// The node serves all tests of this file without being able to write a line.
const node = startProgram(t, ['node'], { cwd, shell: 'exec "$@" >/dev/full 2>&1' })
const change = await activate(`/prod/shop/text=${'long'.repeat(1000)}`)
await countersign(`receipt ${change} --out=receipt.proof`)

await t.test('output that cannot be written ends with 74', async (t) => {
  const get = 'get /prod/shop/text'
  const full = 'exec "$@" >/dev/full'
  for (const [line, options] of [
    ['--version', { shell: full }],
    [`${get} --json`, { shell: full }],
    ['watch /prod/ --initial', { shell: full }],
    // The limit lets the start of the value through, as a disk does that fills up.
    [get, { shell: 'ulimit -f 1; exec "$@" >cut' }],
    [`receipt ${change} --out=/dev/full`, {}],
    ['audit export --out=/dev/full', {}],
    [verify, { shell: full, program: verifier }],
  ] as const) {
    t.match(
      await finish(t, line, options),
      { exit: 74, output: /OUTPUT_FAILED: .* cannot be written/ },
      line,
    )
  }
  const sign = 'propose --set=/prod/shop/a=1 --title=Set --as=alice --yes'
  t.match(await finish(t, sign, { shell: 'exec "$@" 2>/dev/full' }), { exit: 74, output: 'OPEN' })
})

await t.test('a failure keeps its own exit code, and a wrong path is wrong input', async (t) => {
  t.match(await finish(t, 'get /prod/none --json', { shell: 'exec "$@" >/dev/full' }), { exit: 6 })
  t.match(await finish(t, `receipt ${change} --out=none/file`), { exit: 2, output: 'be written' })
  t.match(await finish(t, 'edge certificate a.example --out=none/a'), { exit: 2, output: 'none/a' })
})

await t.test('a closed pipe is no failure, and hides none', async (t) => {
  for (const [path, exit] of Object.entries({ '/prod/shop/text': 0, '/prod/none': 6 })) {
    const unread = startProgram(t, ['get', path, '--json'], { cwd, shell: 'read go; exec "$@"' })
    unread.child.stdout.destroy()
    unread.child.stdin.write('\n')
    t.equal(await unread.ended, exit, path)
  }

  const head = startProgram(t, ['watch', '/prod/', '--json'], { cwd })
  await head.printed('"started"')
  head.child.stdout.destroy()
  await activate('/prod/shop/b=1')
  t.equal(await head.ended, 0)
  t.notMatch(head.output(), 'error')
})

await t.test('a daemon works without its output', async (t) => {
  const words = ['edge', '--data=edge', `--http=${host}:7500`]
  const edge = startProgram(t, words, { cwd, shell: 'exec "$@" >/dev/full 2>&1' })
  const read = (): Promise<unknown> =>
    fetch(`http://${host}:7500/config/prod/shop/c`).then(
      (answer) => answer.json(),
      () => null,
    )
  await activate('/prod/shop/c=3')
  while (edge.child.exitCode === null && (await read()) !== 3) await delay(50)
  edge.child.kill('SIGTERM')
  t.equal(await edge.ended, 0)
})

await t.test('a time is read and shown under every TZ', async (t) => {
  const line = 'propose --set=/prod/shop/d=1 --title=Set --as=alice --yes --not-before'
  for (const [TZ, utc] of [
    ['', '18:00'],
    ['Not/There', '18:00'],
    ['JST-9', '09:00'],
    ['GMT+3', '21:00'],
  ] as const) {
    const words = [...line.split(' '), 'tomorrow 18:00']
    const program = startProgram(t, words, { cwd, variables: { TZ } })
    t.equal(await program.ended, 0, program.output())
    t.match(program.output(), utc, `TZ=${TZ}`)
    t.notMatch(program.output(), /undefined|Unknown/)
  }
})

await t.test('empty and odd variables do not stop a command', async (t) => {
  const names =
    `HOME XDG_CONFIG_HOME LANG LC_ALL COLUMNS TERM TMPDIR TZ NO_COLOR SSH_AUTH_SOCK HTTP_PROXY HTTPS_PROXY
    grpc_proxy OTEL_EXPORTER_OTLP_ENDPOINT COUNTERSIGN_PAGE COUNTERSIGN_CEILING`.split(/\s+/)
  const ours = { COUNTERSIGN_DIR: '', COUNTERSIGN_AS: '', COUNTERSIGN_IDENTITY: '' }
  for (const value of ['', '%odd value']) {
    const variables = { ...Object.fromEntries(names.map((name) => [name, value])), ...ours }
    const line = 'propose --set=/prod/shop/e=1 --title=Set --as=alice --yes'
    t.match(await finish(t, line, { variables, shell: 'exec "$@" <&-' }), { exit: 0 })
  }
})

await t.test('a deleted working directory is named, and help needs none', async (t) => {
  const shell = 'mkdir gone && cd gone && rmdir ../gone && exec "$@"'
  t.match(await finish(t, 'status', { shell }), { exit: 2, output: 'current folder was deleted' })
  t.match(await finish(t, 'help', { shell }), { exit: 0 })
})

await t.test('an input that cannot be read, and ~ without a home, are wrong input', async (t) => {
  const unreadable = await finish(t, 'mcp --read-only', { shell: 'exec "$@" 0>/dev/null' })
  t.match(unreadable, { exit: 2, output: 'standard input cannot be read' })
  const file = `{from: /prod/shop/, to: "~${path.join(cwd, 'shop.env')}", format: env}`
  writeFileSync(path.join(cwd, 'plan.yaml'), `{service: shop, files: [${file}]}`)
  const homeless = await finish(t, 'agent plan.yaml --once', { variables: { HOME: '' } })
  t.match(homeless, { exit: 2, output: 'no home folder' })
})

await t.test('a file that could not be written does not block the next attempt', async (t) => {
  for (const line of ['sealed key shop --out=shop.identity', 'edge certificate a.example']) {
    t.match(await finish(t, line, { shell: 'ulimit -f 0; exec "$@"' }), { exit: 74 })
    t.match(await finish(t, line), { exit: 0 })
  }
})

await t.test('an error that nothing catches ends with 70', async (t) => {
  const when = (fault: string): string => `process.on('newListener', (name) => {
    if (name === 'uncaughtException') process.nextTick(() => { ${fault} })
  })`
  const neverRead = `require('node:fs/promises').access = () => new Promise(() => {})`
  const get = 'get /prod/shop/text'
  for (const [script, line, program, output] of [
    [when('throw new TypeError("planted")'), get, {}, 'error INTERNAL: planted'],
    [when('Promise.reject(null)'), `${get} --json`, {}, '"code":"INTERNAL"'],
    [neverRead, get, {}, 'stopped before it had finished'],
    [when('throw new TypeError("planted")'), verify, { program: verifier }, 'INTERNAL: planted'],
  ] as const) {
    writeFileSync(path.join(cwd, 'fault.cjs'), script)
    const nodeOptions = ['-r', './fault.cjs']
    t.match(await finish(t, line, { nodeOptions, ...program }), { exit: 70, output }, output)
  }
})

await t.test('a damaged installation ends with 70', async (t) => {
  const copy = path.join(cwd, 'copy', 'dist')
  const program = path.join(copy, 'src', 'cli', 'main.js')
  const bundle = path.join(copy, 'bundle')
  cpSync(path.join(distPath, 'src', 'cli', 'main.js'), program)
  cpSync(path.join(distPath, '..', 'package.json'), path.join(copy, '..', 'package.json'))
  cpSync(path.join(distPath, 'bundle'), bundle, {
    recursive: true,
    filter: (name) => !name.endsWith('.map'),
  })
  const get = 'get /prod/shop/text'
  t.match(await finish(t, get, { program }), { exit: 0 })
  const lazyChunk = readdirSync(bundle).find((name) => name.startsWith('values-')) ?? ''
  for (const name of [lazyChunk, 'countersign.cjs', 'loader.cjs']) {
    rmSync(path.join(bundle, name))
    t.match(await finish(t, get, { program }), { exit: 70, output: 'error INTERNAL' }, name)
  }
})

await t.test('the node that could not write a line stops with 0', async (t) => {
  node.child.kill('SIGTERM')
  t.equal(await node.ended, 0)
})
