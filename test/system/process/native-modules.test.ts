// @slow
/** The built program on machines where a native binary does not load, as on glibc 2.28 or Alpine. */
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import {
  distPath,
  programPath,
  runProgram,
  withoutOwnClusters,
} from '../../../cluster/testing/harness/program.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'

/** Makes the system's loader refuse the binaries of a package. */
const refusing = (name: string): string => `
const open = process.dlopen
process.dlopen = (module, file, ...rest) => {
  if (file.includes('${name}')) throw new Error("libc.so.6: version 'GLIBC_2.33' not found")
  return open(module, file, ...rest)
}`

const folder = t.testdir({
  'sodium.cjs': refusing('sodium-native'),
  'level.cjs': refusing('classic-level'),
  'alpine.cjs': `
require('./tell.cjs')
// LevelDB must still get the binary for this machine.
process.env.LIBC = 'glibc'
const fs = require('node:fs')
const { existsSync } = fs
fs.existsSync = (file) => file === '/etc/alpine-release' || existsSync(file)`,
  'tell.cjs': `
const open = process.dlopen
process.dlopen = (module, file, ...rest) => {
  open(module, file, ...rest)
  console.error('opened', file)
}`,
  'verdicts.mjs': `
import { readFileSync } from 'node:fs'
import * as signing from '${pathToFileURL(path.join(distPath, 'src/core/signing/verify.js')).href}'
const bytes = (hex) => Buffer.from(hex, 'hex')
const verdicts = JSON.parse(readFileSync(process.argv[2])).map((one) => ({
  ...one,
  isKey: signing.isPrimeOrderPoint(bytes(one.publicKey)),
  isValid: signing.verifyStrict(bytes(one.publicKey), bytes(one.message), bytes(one.signature)),
}))
console.log(JSON.stringify({ verdicts, cause: signing.whyVerifierIsSlow() }))`,
})
const preloading = (name: string): Record<string, string> => ({
  NODE_OPTIONS: `--require ${JSON.stringify(path.join(folder, `${name}.cjs`))}`,
})
const [host = ''] = loopbackHosts(1)
const here = ['--dir', path.join(folder, 'cluster')]

await t.test('without libsodium, every edge case has its published verdict', async (t) => {
  const cases = 'test/fixtures/ed25519.json'
  const { stdout } = await runProgram([path.join(repositoryRoot, cases)], {
    program: path.join(folder, 'verdicts.mjs'),
    environment: preloading('sodium'),
  })
  const { verdicts, cause } = JSON.parse(stdout) as Readonly<Record<string, unknown>>
  t.type(cause, 'string')
  t.strictSame(verdicts, JSON.parse(readRepositoryFile(cases)))
})

await t.test('without libsodium, a node says so and takes a change', async (t) => {
  const environment = preloading('sodium')
  const run = (...words: string[]) => runProgram([...words, ...here], { environment })
  t.match(await run('init', '--example', `--node=node-1=${host}`), { code: 0 })
  const env = { ...process.env, ...withoutOwnClusters, ...environment }
  const node = fork(programPath, ['node', ...here], { env, execArgv: [], silent: true })
  t.teardown(() => node.kill('SIGKILL'))
  const log = Promise.all([text(node.stdout!), text(node.stderr!)])
  const ended = once(node, 'exit')
  const [word] = (await Promise.race([once(node, 'message'), ended])) as unknown[]
  t.equal(word, 'ready')
  const change = ['--set', '/prod/payments/timeout_ms=2500', '--title', 'Raise it', '--yes']
  t.match(await run('propose', '--as', 'alice', ...change, '--timeout', '2m'), { code: 0 })
  node.kill()
  t.match((await log).join(''), 'libsodium does not load here')
})

await t.test('without LevelDB, a node names the cause, and keys can still be made', async (t) => {
  const environment = preloading('level')
  const { code, stdout, stderr } = await runProgram(['node', ...here], { environment })
  t.not(code, 0)
  t.match(stdout + stderr, /LevelDB does not load on this machine.*GLIBC_2\.33/)
  t.notMatch(stdout + stderr, /STORE_DAMAGED|INTERNAL/)
  const key = ['key', 'new', '--as', 'erin', '--out', path.join(folder, 'erin.key.pem')]
  t.match(await runProgram(key, { environment, cwd: folder }), { code: 0 })
})

await t.test('on musl, the loader picks a LevelDB for it', (t) => {
  const code = "console.log(require('node-gyp-build').resolve(process.argv[1]))"
  const env = { LIBC: 'musl', npm_config_platform: 'linux', npm_config_arch: 'x64' }
  const words = ['-e', code, path.join(distPath, 'bundle/packages/classic-level')]
  t.match(
    execFileSync(process.execPath, words, { cwd: repositoryRoot, env, encoding: 'utf8' }),
    /classic-level\.musl\.node\n$/,
  )
  t.end()
})

await t.test(
  'the bundle loads libsodium, except on Alpine, for which it has no binary',
  async (t) => {
    const init = (machine: string) =>
      runProgram(['init', '--example', '--dir', path.join(folder, `on-${machine}`)], {
        environment: preloading(machine),
      })
    t.match(await init('tell'), { code: 0, stderr: /opened .*bundle\/packages\/sodium-native\// })
    const onAlpine = await init('alpine')
    t.equal(onAlpine.code, 0)
    t.notMatch(onAlpine.stderr, 'sodium-native')
  },
)
