/**
 * The Go client against the shared vectors and a real cluster. It needs Go and Debian's packages of its two
 * libraries, so `npm test` leaves it out: `npm test -- test/system/go/`. It downloads nothing.
 */
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import {
  copyClient,
  exampleOutput,
  run,
  staleMessages,
  vectorsIn,
} from '../clients/client-folder.js'
import { startTestCluster } from '../clients/test-cluster.js'

const libraries = '/usr/share/gocode'
if (!existsSync(path.join(libraries, 'src/google.golang.org/grpc'))) {
  throw new Error('This test needs the packages of proto/clients/go/README.md#tests.')
}

const folder = t.testdir()
const client = copyClient(folder, 'go')
const directory = path.join(folder, '.countersign')
const name = 'example.com/countersign'
const tests = path.join(folder, 'tests')
const example = path.join(folder, 'example')

// Debian installs libraries as a GOPATH, not as modules.
mkdirSync(path.join(folder, 'src/example.com'), { recursive: true })
symlinkSync(client, path.join(folder, 'src', name))
const gopath = { GO111MODULE: 'off', GOFLAGS: '', GOPATH: `${folder}${path.delimiter}${libraries}` }

async function passes(t: Test, which: string, environment: Record<string, string>): Promise<void> {
  const { isOk, output } = await run([tests, '-test.v', '-test.run', which], client, environment)
  const isAll = output.includes('--- PASS') && !output.includes('--- SKIP')
  t.ok(isOk && isAll, 'all pass, and none is skipped', { output })
}

await t.test('its messages are those that proto/clients/generate.sh makes', async (t) => {
  t.same(await staleMessages(client, 'countersignv1'), [])
})

await t.test('it is formatted, and compiles', async (t) => {
  t.equal((await run(['gofmt', '-l', '.'], client)).output, '')
  // Vet would go through all libraries once more.
  t.equal(
    (await run(['go', 'test', '-vet=off', '-c', '-o', tests, name], folder, gopath)).output,
    '',
  )
  t.equal((await run(['go', 'build', '-o', example, `${name}/example`], folder, gopath)).output, '')
})

await t.test('it agrees with the vectors, and with verify.mjs about receipts', async (t) => {
  await passes(t, '^TestOffline', await vectorsIn(folder))
})

const started = await startTestCluster(directory)
t.teardown(() => started.stop())

await t.test('the example prints what the README says', async (t) => {
  t.equal((await run([example, directory], folder)).output, exampleOutput(client))
})

await t.test('it proposes, approves, reads and watches, also while nodes fail', async (t) => {
  await passes(t, '^TestCluster', started.environment)
})

// Inside a test: otherwise tap may end, and remove the folder, while the nodes still write to it.
await t.test('the cluster stops', () => started.stop())
