/** The readers, the edge and the approvers of the last release use these nodes, before and after the level is raised. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t, { type Test } from 'tap'
import { programOf } from '../../../cluster/testing/chaos/builds.js'
import { goCommand, pythonCommand } from '../../../cluster/testing/chaos/life/languages.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath, withoutOwnClusters } from '../../../cluster/testing/harness/program.js'
import { featureLevelMax as level } from '../../../src/core/approval/index.js'
import type * as library from '../../../src/client/library/index.js'
import { run } from '../clients/client-folder.js'
import { idIn, said } from './command-line.js'
import { buildRelease, lastRelease } from './last-release.js'
import { lowerLevel } from '../../support/older-cluster.js'

const build = await buildRelease(lastRelease)
const { featureLevelMax: releasedLevel } = (await import(
  pathToFileURL(path.join(build, 'bundle/client.js')).href
)) as { readonly featureLevelMax: number }
const released = programOf(build)
const prefix = '/prod/shop/'

/** Starts the library on the node, and `exec` and the agent behind an edge. Returns a function that tells what they run. */
async function startReaders(
  t: Test,
  { directory, cluster }: ProcessCluster,
): Promise<() => string[]> {
  const at = (name: string): string => path.join(directory, name)
  const read = (name: string): string =>
    existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim() : ''
  const start = (line: string, ...more: readonly string[]): void => {
    const child = spawn(process.execPath, [released, ...line.split(' '), ...more], {
      cwd: directory,
      env: { ...process.env, ...withoutOwnClusters, COUNTERSIGN_DIR: directory },
      stdio: ['pipe', 'ignore', 'ignore'],
    })
    const ended = once(child, 'close')
    t.teardown(async () => {
      child.stdin.end()
      child.kill('SIGKILL')
      await ended
    })
  }
  const host = loopbackHosts(1).join()
  await said(released, directory, `edge certificate ${host} --out=edge`)
  start(
    `edge --data=edge --http=${host}:7500 --grpc=${host}:7600 --certificate=edge.pem --certificate-key=edge.key.pem`,
  )
  const shared = `--as=alice --timeout=2m --address=${host}:7600`
  start(`exec ${prefix} ${shared} --unit=exec -- sh -c`, 'echo $MODE $PAGE >exec; read line')
  const files = ['MODE', 'PAGE'].map((name) => ({ from: prefix + name, to: name }))
  writeFileSync(at('plan.json'), JSON.stringify({ service: 'agent', files }))
  start(`agent plan.json ${shared} --unit=agent`)
  const bundle = pathToFileURL(path.join(build, 'bundle/consumer.js')).href
  const { openConfig } = (await import(bundle)) as typeof library
  const config = await openConfig({
    cluster: { addresses: cluster.file.nodes.map(({ client }) => client), ca: read('ca.pem') },
    trust: { genesis: readFileSync(at('genesis.json')) },
    prefix,
    startWithinMs: 120_000,
  })
  t.teardown(() => config.close())
  return () => [
    read('exec'),
    `${read('MODE')} ${read('PAGE')}`,
    `${config.get('MODE', '')} ${config.get('PAGE', '')}`,
  ]
}

const clients = path.join(build, '../proto/clients')
const examples = [
  pythonCommand(clients, path.join(clients, 'python/example.py')),
  goCommand(t.testdir(), clients, path.join(clients, 'go/example/main.go')),
]

async function runExamples(t: Test, directory: string): Promise<void> {
  for (const command of examples) {
    t.match((await run([...command, directory], directory)).output, /^verified: .* bob, carol/m)
  }
}

// A release refuses a genesis that states a later level.
for (const how of level > releasedLevel ? ['raised to'] : ['founded at']) {
  await t.test(`${lastRelease} follows a cluster that was ${how} level ${level}`, async (t) => {
    const stage = await ProcessCluster.open({
      nodes: 1,
      prepare: (directory) => lowerLevel(directory, how === 'raised to' ? releasedLevel : level),
    })
    t.teardown(() => stage.close())
    const old = (line: string): Promise<string> => said(released, stage.directory, line)
    const own = (line: string): Promise<string> => said(programPath, stage.directory, line)
    const approved = async (line: string): Promise<string> => {
      const sheet = await own(`${line} --as=alice --yes`)
      t.notMatch(sheet, /upgrade|or older/i)
      for (const who of ['bob', 'carol']) await old(`approve ${idIn(sheet)} --as=${who} --yes`)
      return idIn(sheet)
    }
    await stage.carry('First', { [`${prefix}MODE`]: 'on', [`${prefix}PAGE`]: 'small' })
    const running = await startReaders(t, stage)
    const allRun = (values: string): Promise<unknown> =>
      stage.until(
        `all to run ${values}`,
        () => Promise.resolve(running()),
        (all) => all.every((one) => one === values),
      )
    await allRun('on small')
    await approved(`allow off --by=operators --set=${prefix}MODE=off`)
    t.notMatch(await own('status'), /older|readers/)
    if (how === 'raised to') {
      const early = await approved(`propose --title=Early --set=${prefix}PAGE=medium`)
      await allRun('on medium')
      await old(`rollback ${early} --as=bob --yes`)
      await allRun('on small')
      await runExamples(t, stage.directory)
      await approved(`propose --title=Raise --set=/sys/cluster/featureLevel=${level}`)
    }

    // The second rollback has nothing left to write.
    for (const page of ['large', 'small']) {
      const also = page === 'large' ? ` --set=${prefix}PAGE=large` : ''
      const bad = await approved(`propose --title=Try --set=${prefix}MODE=new${also}`)
      await allRun(`new ${page}`)
      const use = idIn(await old(`propose --set=${prefix}MODE=off --for=1h --as=bob --yes`))
      await allRun(`off ${page}`)
      await old(`rollback ${bad} --as=bob --yes`)
      await allRun('off small')
      await old(`withdraw ${use} --as=bob --yes`)
      await allRun('on small')
      await old(`receipt ${use} --out=${page}.json`)
      t.match(await old(`audit verify ${page}.json --genesis=genesis.json`), /ended at index/)
    }
    t.match(await old(`exec ${prefix} -- printenv MODE`), /^on$/m, 'a new reader starts')
    const switchOff = `--set=${prefix}MODE=off --as=bob`
    // A replica runs a value some seconds before its turn ends, and only a whole turn is timed.
    await stage.until(
      'the turns to end',
      () => own(`preview ${switchOff}`),
      (said) => said.includes('because a round took') && !said.includes('are not over'),
    )
    const sheet = await own(`propose ${switchOff} --yes`)
    t.match(
      sheet,
      /because a round took[^]*Replicas: /,
      'the nodes time the turns of older units too',
    )
    await runExamples(t, stage.directory)

    const node = stage.cluster.node('node-1')
    await node.stop()
    node.start()
    await node.ready()
    t.match(await old('status'), `feature level ${level}`)
  })
}
