// @slow
/** A command answers at once because it loads little: that is counted here, since time would tell of the machine. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { loopbackHosts } from '../../cluster/testing/harness/loopback.js'
import { programPath, runProgram } from '../../cluster/testing/harness/program.js'

interface Loaded {
  readonly output: string
  readonly files: number
  /** The packages in them. */
  readonly packages: ReadonlySet<string>
}

const notes = t.testdir()

async function loadedBy(...parameters: readonly string[]): Promise<Loaded> {
  const folder = mkdtempSync(path.join(notes, 'run-'))
  const run = await runProgram(parameters, { environment: { NODE_V8_COVERAGE: folder } })
  return { output: run.stdout + run.stderr, ...notedIn(folder) }
}

/** Node notes every file that a process has run; the source maps say what was bundled into it. */
function notedIn(folder: string): Omit<Loaded, 'output'> {
  const [name = ''] = readdirSync(folder)
  const { result } = JSON.parse(readFileSync(path.join(folder, name), 'utf8')) as {
    readonly result: readonly { readonly url: string }[]
  }
  const files = result.filter(({ url }) => url.startsWith('file:')).map(({ url }) => url)
  const sources = files
    .map((url) => `${fileURLToPath(url)}.map`)
    .filter((map) => existsSync(map))
    .flatMap((map) => {
      const { sources } = JSON.parse(readFileSync(map, 'utf8')) as { sources: readonly string[] }
      return sources
    })
  const packages = sources.flatMap((source) => {
    const [, found] = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source) ?? []
    return found === undefined ? [] : [found]
  })
  return { files: files.length, packages: new Set(packages) }
}

const ofDurations = ['parse-ms', 'pretty-ms']
/** These are in the file, but run only for text that is not ASCII. */
const ofWidths = ['ansi-regex', 'get-east-asian-width', 'string-width', 'strip-ansi']

await t.test('help, version and completion load the command line alone', async (t) => {
  for (const [line, said] of [
    ['--version', /^\d/],
    ['--help', /Every day/],
    ['completion bash', /complete/],
  ] as const) {
    const { output, files, packages } = await loadedBy(...line.split(' '))
    t.match(output, said)
    t.same([...packages].sort(), ['commander', ...ofDurations, ...ofWidths].sort(), line)
    t.ok(files <= 8, `${line} loads ${files} files`)
  }
})

await t.test(
  'who reads a value loads gRPC, and nothing for documents, servers or certificates',
  async (t) => {
    const directory = path.join(t.testdir(), 'cluster')
    const places = loopbackHosts(3).map((host, n) => `--node=node-${n + 1}=${host}`)
    await runProgram(['init', '--example', '--dir', directory, ...places])
    const get = ['get', '/prod/a', '--dir', directory, '--timeout', '100ms']
    const { output, files, packages } = await loadedBy(...get)
    t.match(output, 'UNREACHABLE')
    t.ok(packages.has('@grpc/grpc-js'))
    for (const name of ['ajv', 'yaml', 'pino', 'fastify', '@peculiar/x509', '@opentelemetry/api']) {
      t.notOk(packages.has(name), name)
    }
    t.ok(files <= 20, `get loads ${files} files`)
  },
)

await t.test(
  'a node tells its parent that it is ready, without the libraries of rare calls',
  async (t) => {
    const directory = path.join(t.testdir(), 'cluster')
    const [host = ''] = loopbackHosts(1)
    await runProgram(['init', '--example', '--dir', directory, `--node=node-1=${host}`])
    const folder = mkdtempSync(path.join(notes, 'run-'))
    const env = { ...process.env, NODE_V8_COVERAGE: folder }
    const node = fork(programPath, ['node', '--dir', directory], {
      env,
      execArgv: [],
      silent: true,
    })
    const ended = once(node, 'exit')
    t.teardown(() => node.kill('SIGKILL'))
    const [word] = (await Promise.race([once(node, 'message'), ended])) as unknown[]
    t.equal(word, 'ready')
    t.equal((await fetch(`http://${host}:7300/readyz`)).status, 200)
    node.kill()
    await ended
    const { packages } = notedIn(folder)
    t.ok(packages.has('fastify'))
    for (const name of ['@grpc/proto-loader', '@grpc/reflection', 'yaml', '@peculiar/x509']) {
      t.notOk(packages.has(name), name)
    }
  },
)
