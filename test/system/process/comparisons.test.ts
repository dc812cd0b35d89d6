// @slow
/** Comparisons on three real nodes, with `exec`, the file agent and the library. No supervisor restarts anything. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import {
  approve,
  carry,
  prefixes,
  run,
  setUpShop,
} from '../../../cluster/testing/outages/shop-cluster.js'
import { composePropose, readClusterDirectory, sign } from '../../../src/client/api/index.js'
import { openConfig } from '../../../src/client/library/index.js'
import { ledgerOf } from '../../../src/client/replica/index.js'
import { provenMs } from '../../../src/domain/rollouts/services.js'

const harness = await ProcessCluster.open()
const keyFile = await setUpShop(harness)
const stops: (() => Promise<unknown>)[] = []
t.teardown(async () => {
  await Promise.all(stops.map((stop) => stop()))
  await harness.close()
})

/** A replica notes its database in the file of its name, and is healthy while a file of that database's name exists. */
type Start = (prefix: string, folder: string, name: string) => Promise<void> | void

function command(folder: string, name: string, word: string, ...words: readonly string[]): void {
  const who = [`--dir=${harness.directory}`, '--as=shop', `--key=${keyFile}`, `--replica=${name}`]
  const env = { ...process.env, XDG_CACHE_HOME: folder, XDG_STATE_HOME: folder }
  const child = spawn(process.execPath, [programPath, word, ...who, ...words], {
    cwd: folder,
    env,
    stdio: 'ignore',
  })
  const ended = once(child, 'exit')
  stops.push(() => {
    child.kill()
    return ended
  })
}

const kinds: Readonly<Record<string, Start>> = {
  exec(prefix, folder, name) {
    // It outlasts an outage of its database, but cannot start during one.
    const script = `echo $DB >${name}; test -e $DB && exec sleep 900`
    command(folder, name, 'exec', prefix, '--health=test -e $DB', '--', 'sh', '-c', script)
  },
  agent(prefix, folder, name) {
    const plan = {
      service: path.basename(folder),
      files: [{ from: `${prefix}DB`, to: `${name}.conf` }],
      reload: ['cp', `${name}.conf`, name],
      health: ['sh', '-c', `test -e "$(cat ${name})"`],
    }
    writeFileSync(path.join(folder, `${name}.yaml`), JSON.stringify(plan))
    command(folder, name, 'agent', `${name}.yaml`)
  },
  async library(prefix, folder, name) {
    let database = ''
    const health = (): void => void readFileSync(path.join(folder, database))
    const cluster = harness.directory
    const config = await openConfig({
      cluster,
      prefix,
      reader: { unit: name },
      report: { keyFile },
      health,
      startWithinMs: 60_000,
    })
    config.watch('DB', '', (value) => writeFileSync(path.join(folder, name), (database = value)))
    stops.push(() => config.close())
  },
}

const until = (what: string, isSo: () => Promise<boolean> | boolean): Promise<boolean> =>
  harness.until(what, async () => isSo(), Boolean, 240_000)
const adoptionOf = async (id: string) =>
  (await harness.client.adoption({ changeIds: [id] })).value[0]
const stateOf = async (id: string): Promise<string> =>
  (await harness.client.getChange(id)).value.state
const untilLive = (id: string): Promise<boolean> =>
  until('two healthy replicas', async () => (await adoptionOf(id))?.applied === 2)

/** Two replicas have moved from the database `old` to `new`, and have run that well. */
async function moved(service: string, start: Start) {
  const prefix = `${prefixes.atOnce}${service}/`
  const folder = path.join(harness.directory, service)
  const at = (name: string): string => path.join(folder, name)
  const names = [`${service}-1`, `${service}-2`]
  mkdirSync(folder)
  for (const database of ['old', 'new']) writeFileSync(at(database), '')
  const first = await carry(harness, prefix, { DB: 'old' })
  for (const name of names) await start(prefix, folder, name)
  await untilLive(first)
  const id = await carry(harness, prefix, { DB: 'new' })
  await untilLive(id)
  await delay(1.5 * provenMs)
  const using = (database: string): number =>
    names.filter(
      (name) => existsSync(at(name)) && readFileSync(at(name), 'utf8').trim() === database,
    ).length
  return { id, at, using }
}

for (const [kind, start] of Object.entries(kinds)) {
  await t.test(kind, async (t) => {
    const [harmed, away] = await Promise.all([
      moved(`${kind}-harmed`, start),
      moved(`${kind}-away`, start),
    ])
    for (const file of [harmed.at('new'), away.at('new'), away.at('old')]) rmSync(file)
    await until('one replica to try the old database', () => harmed.using('old') === 1)
    t.equal(await stateOf(harmed.id), 'ACTIVE')
    await until('the outcome', async () => (await adoptionOf(away.id))?.verdict?.kind === 'cleared')
    await until('the rollback', () => harmed.using('old') === 2)
    t.equal(await stateOf(harmed.id), 'ROLLED_BACK')

    writeFileSync(away.at('new'), '')
    await untilLive(away.id)
    t.same([await stateOf(away.id), away.using('new')], ['ACTIVE', 2], 'an outage undoes nothing')
  })
}

await t.test('a replica reads from the receipt whether a change may be tested', async (t) => {
  const { genesisBytes: genesis } = await readClusterDirectory(harness.directory)
  const { signal } = new AbortController()
  const ledger = ledgerOf({ client: harness.client, trust: { genesis }, reader: undefined, signal })
  const propose = (...words: readonly string[]) =>
    run(harness, 'propose', '--as=alice', '--title=Set', ...words)
  const untilOf = async (...words: readonly string[]): Promise<number> =>
    ledger.automaticRollbackUntil(await approve(harness, await propose(...words)))
  const id = await carry(harness, prefixes.atOnce, { a: 1 })
  const { at = 0 } = (await harness.client.getChange(id)).value.activation ?? {}
  t.equal(await ledger.automaticRollbackUntil(id), at + 15 * 60_000)
  t.equal(await untilOf(`--set=${prefixes.atOnce}b=1`, '--rollback=none'), 0)
  t.equal(await untilOf('--set=/prod/without-reports=1'), 0)
  const alice = await harness.signerOf('alice')
  const secret = `${prefixes.atOnce}c`
  const composed = composePropose({
    clusterId: harness.cluster.file.clusterId,
    person: 'alice',
    keyId: alice.keyId,
    title: 'A secret',
    base: [{ path: secret, modRevision: 0 }],
    ops: [{ action: 'put', path: secret, sealed: { ciphertext: 'AAAA', keyReference: 'vault' } }],
  })
  const { changeId } = composed.body
  await harness.client.propose(sign(composed, alice))
  await approve(harness, { changeId })
  t.same([await stateOf(changeId), await ledger.automaticRollbackUntil(changeId)], ['ACTIVE', 0])
})

await t.test('the emergency that status offers gives a rollout to all readers', async (t) => {
  const at = `${prefixes.staged}token`
  // No service reads the path, so it gets only the stages that the author asks for.
  const stages = [10, 50, 100].map((share) => `--stage=${share}%:15m`)
  const staged = ['--title=Rotate', `--set=${at}=new`, '--rollback=none', ...stages]
  const id = await approve(harness, await run(harness, 'propose', '--as=alice', ...staged))
  await t.rejects(harness.client.get(at), { code: 'UNKNOWN_PATH' })
  const hurry = [`--like=${id}`, '--emergency', '--reason=The old one is retired']
  const emergency = String((await run(harness, 'propose', '--as=alice', ...hurry))['changeId'])
  await run(harness, 'approve', emergency, '--as=bob')
  t.match((await harness.client.getChange(emergency)).value.title, 'to all replicas at once')
  t.match((await harness.client.get(at)).value, { changeId: emergency, content: { value: 'new' } })
})
