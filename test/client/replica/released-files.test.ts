// @integration
/**
 * A reader that is updated while the cluster is down starts from the files that a released build has left. These tests
 * look only at what the service gets, and start twice, because the first start may rewrite the files.
 */
import { readdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { localHost, reservePort } from '../../../cluster/testing/harness/ports.js'
import { isForeign } from '../../../src/daemons/file-marks.js'
import { openConfig, type ConfigOptions } from '../../../src/client/library/index.js'
import { run, type Ran, type TerminalOptions } from '../../cli/terminal.js'
import {
  agentWords,
  execWords,
  hasScene,
  prefix,
  recordingsFolder,
  settings,
  unpack,
  type Recording,
  type Scene,
} from './released-files.js'

const closedAddress = `${localHost}:${await reservePort()}`
const soon = ['--timeout', '100ms']
const starts = ['first start', 'second start']
const releases = readdirSync(recordingsFolder).map((name) => ({
  release: path.basename(name, '.json'),
  ...(JSON.parse(readFileSync(path.join(recordingsFolder, name), 'utf8')) as Recording),
}))

/** Runs a test for each release that has the scene, in a fresh copy of its folder. */
async function testScene(
  scene: Scene,
  name: string,
  check: (t: Test, folder: string, release: string) => Promise<void>,
): Promise<void> {
  for (const { release, recordedAt, cluster, scenes } of releases) {
    if (!hasScene(release, scene)) continue
    await t.test(`${release} ${scene}: ${name}`, async (t) => {
      const packed = scenes[scene]
      if (packed === undefined) throw new Error('The recording lacks this scene.')
      const root = realpathSync(t.testdir())
      unpack(cluster, path.join(root, 'cluster'), closedAddress)
      unpack(packed, path.join(root, scene), closedAddress)
      // Earlier values expire after a day, so both clocks go on from the time of the recording.
      const realNow = performance.now.bind(performance)
      const agoMs = Date.now() - recordedAt
      performance.now = () => realNow() - agoMs
      t.teardown(() => void (performance.now = realNow))
      const beganMs = performance.now()
      t.capture(Date, 'now', () => recordedAt + Math.floor(performance.now() - beganMs))
      await check(t, path.join(root, scene), release)
    })
  }
}

const fileIn = (folder: string): string => path.join(folder, 'shop.conf')
const textIn = (folder: string): string => readFileSync(fileIn(folder), 'utf8')

async function startLibrary(
  folder: string,
  options: Partial<ConfigOptions> = {},
): Promise<{ readonly text: string; readonly problem: string | undefined }> {
  const cluster = path.join(folder, '..', 'cluster')
  const identity = readFileSync(path.join(cluster, 'shop.identity'), 'utf8')
  const config = await openConfig({
    cluster,
    prefix,
    identity,
    service: 'shop',
    cacheDir: folder,
    startWithinMs: 100,
    ...options,
  })
  config.on('stale', () => undefined)
  try {
    const problem = config.status.problem?.kind
    return {
      problem,
      text: settings(config.get('pool', 0), config.get('size', 0), await config.secret('token')),
    }
  } finally {
    await config.close()
  }
}

const runIn = (
  folder: string,
  words: string[],
  options: Partial<TerminalOptions> = {},
): Promise<Ran> =>
  run(words, {
    workingDirectory: folder,
    environment: { PATH: process.env['PATH'] ?? '' },
    ...options,
  })

/** Returns what the program got. */
async function startProgram(t: Test, folder: string, exit = 0): Promise<string> {
  rmSync(fileIn(folder), { force: true })
  const ran = await runIn(folder, execWords(soon, exit))
  t.equal(ran.exit, exit, 'exec ends like its program', { stderr: ran.stderr })
  return textIn(folder)
}

const installOnce = (folder: string, ...options: string[]): Promise<Ran> =>
  runIn(folder, agentWords('--once', ...soon, ...options))

for (const [scene, expected] of [
  ['library-plain', settings(1, 1)],
  ['library-former', settings(2, 1)],
  ['library-refused', settings(1, 1)],
  ['library-trials', settings(2, 1)],
] as const) {
  await testScene(scene, 'the service gets its last values and its secret', async (t, folder) => {
    for (const start of starts) t.equal((await startLibrary(folder)).text, expected, start)
  })
}

await testScene('library-plain', 'another service does not get the values', async (t, folder) => {
  await t.rejects(startLibrary(folder, { service: 'bank' }), { code: 'UNREACHABLE' })
})

await testScene(
  'library-trials',
  'with revertAfterMs, the service goes back',
  async (t, folder) => {
    for (const start of starts)
      t.equal((await startLibrary(folder, { revertAfterMs: 100 })).text, settings(1, 1), start)
  },
)

await testScene('library-reverted', 'the change stays suspected', async (t, folder) => {
  const expected = { text: settings(1, 1), problem: 'reverted' }
  for (const start of starts)
    t.same(await startLibrary(folder, { revertAfterMs: 100 }), expected, start)
})

for (const [scene, expected] of [
  ['exec-plain', settings(1, 1)],
  ['exec-former', settings(2, 1)],
  ['exec-held-back', settings(2, 2)],
] as const) {
  await testScene(scene, 'the program gets its last values and its secret', async (t, folder) => {
    for (const start of starts) t.equal(await startProgram(t, folder), expected, start)
  })
}

for (const scene of ['library-former', 'exec-former'] as const) {
  await testScene(
    scene,
    'a program that has failed gets the values from before',
    async (t, folder) => {
      t.equal(await startProgram(t, folder, 3), settings(2, 1))
      for (const start of starts) t.equal(await startProgram(t, folder), settings(1, 1), start)
    },
  )
}

for (const [scene, expected] of [
  ['agent-plain', settings(1, 1)],
  ['agent-accepted', settings(2, 1)],
  ['agent-held-back', settings(1, 2)],
  ['agent-refused', settings(1, 1)],
  ['agent-undone', settings(1, 1)],
] as const) {
  await testScene(
    scene,
    'a lost file is written before the service starts',
    async (t, folder, release) => {
      // Release 0.3 did not remember a refusal, so only a reload can find it again.
      const isForgotten = release === '0.3' && scene === 'agent-refused'
      for (const start of starts) {
        rmSync(fileIn(folder))
        const { exit, stderr } = await installOnce(folder, '--no-reload')
        t.equal(exit, 0, start, { stderr })
        t.equal(textIn(folder), isForgotten ? settings(2, 1) : expected)
        t.equal(statSync(fileIn(folder)).mode & 0o777, 0o600, 'the secret stays private')
      }
    },
  )
}

for (const scene of ['agent-accepted', 'agent-reverted'] as const) {
  await testScene(
    scene,
    'a running agent writes the values from before the trial',
    async (t, folder) => {
      for (const start of starts) {
        rmSync(fileIn(folder))
        const stop = new AbortController()
        const reader = (): void => {
          stop.abort()
        }
        const { exit, stderr } = await runIn(folder, agentWords(...soon), {
          reader,
          interrupt: stop.signal,
        })
        t.equal(exit, 0, start, { stderr })
        t.equal(textIn(folder), settings(1, 1))
      }
    },
  )
}

/** Release 0.3 stored only the latest values. Later ones have those of the files, with which a start goes on. */
const triesUpdate = (release: string): boolean => release === '0.3'

await testScene('agent-refused', 'a refused reload brings back a lost file', async (t, folder) => {
  for (const start of starts) {
    rmSync(fileIn(folder))
    t.equal((await installOnce(folder)).exit, 4, start)
    t.equal(textIn(folder), settings(1, 1))
  }
})

await testScene(
  'agent-undone',
  'a value that was rolled back is not restored',
  async (t, folder) => {
    for (const start of starts) {
      writeFileSync(fileIn(folder), settings(2, 1))
      t.equal((await installOnce(folder)).exit, 4, start)
      t.equal(textIn(folder), settings(1, 1))
    }
  },
)

await testScene(
  'agent-killed',
  'a service that refuses the update gets its previous file',
  async (t, folder, release) => {
    t.equal(textIn(folder), settings(2, 1))
    writeFileSync(path.join(folder, 'reload.sh'), 'grep -qv pool=2 shop.conf')
    for (const start of starts) {
      t.equal((await installOnce(folder)).exit, triesUpdate(release) ? 4 : 0, start)
      t.equal(textIn(folder), settings(1, 1))
    }
  },
)

await testScene('agent-killed', 'the service is reloaded once', async (t, folder, release) => {
  writeFileSync(path.join(folder, 'reload.sh'), 'cat shop.conf >> loaded')
  for (const start of starts) {
    t.equal((await installOnce(folder)).exit, 0, start)
    t.equal(
      readFileSync(path.join(folder, 'loaded'), 'utf8'),
      settings(triesUpdate(release) ? 2 : 1, 1),
    )
  }
})

await testScene(
  'agent-plain',
  'the files are kept from other services',
  async (t, folder, release) => {
    const checkMarks = (when: string): void => {
      for (const file of [fileIn(folder), path.join(folder, 'plan.yaml.memory')])
        t.same([isForeign(file, 'bank'), isForeign(file, 'shop')], [true, false], when)
    }
    if (!['0.3', '0.4'].includes(release)) checkMarks('as recorded')
    for (const start of starts) {
      await installOnce(folder)
      if (process.platform === 'linux') checkMarks(start)
      else t.pass(start, { skip: 'The agent leaves marks only on Linux.' })
    }
  },
)
