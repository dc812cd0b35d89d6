/**
 * `npm run regions-demo`: three private clusters follow one another, and real programs serve requests in each. Good
 * changes walk through all, a bad one never leaves the first, and the last is cut off and catches up. Couriers and nodes
 * are killed on the way. The cut lasts a little over five minutes, or as long as `-- --cut-minutes 60` says.
 *
 * Exits with 0 only if every expectation held. Otherwise it prints the end of what each running command has printed.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../../src/base/errors.js'
import { Narrator } from '../../testing/harness/narrator.js'
import { Courier } from './courier.js'
import { Region } from './region.js'
import * as scenes from './scenes.js'
import { Terminal } from './terminal.js'

const { values: options } = parseArgs({
  options: { 'cut-minutes': { type: 'string', default: '0' } },
})
const cutMs = 60_000 * Number(options['cut-minutes'])
if (!Number.isFinite(cutMs)) throw new Error('--cut-minutes must be a number, such as 60.')

const lastLines = 8
const narrator = new Narrator((line) => {
  console.log(line)
}, process.stdout.isTTY)
const folder = await mkdtemp(path.join(os.tmpdir(), 'countersign-regions-'))
const terminal = new Terminal(folder, (line) => {
  narrator.typed(line)
})
const opened: (Region | Courier)[] = []

async function openRegion(name: string, firstStage: string): Promise<Region> {
  const region = await Region.open(name, terminal)
  opened.push(region)
  await region.shortenFirstStage(firstStage)
  narrator.report(`${name} has three nodes, and its first stage is shortened to ${firstStage}`)
  return region
}

async function runDemo(): Promise<void> {
  narrator.scene('three private clusters start')
  // Requests take about a minute to show harm. The later regions rely on the first for that.
  const eu = await openRegion('eu', '1m')
  const us = await openRegion('us', '10s')
  const ap = await openRegion('ap', '10s')
  const toUs = new Courier(terminal, eu, us)
  const toAp = new Courier(terminal, us, ap)
  opened.push(toUs, toAp)
  const demo = { narrator, terminal, eu, us, ap, toUs, toAp }
  await scenes.follow(demo)
  await scenes.startServices(demo)
  const cutAtMs = performance.now()
  await scenes.cutOff(demo)
  await scenes.changeWithCrashes(demo)
  await scenes.breakRequests(demo)
  await scenes.changeTwice(demo)
  await scenes.noticeSilence(demo)
  await scenes.catchUp(demo, cutAtMs + cutMs)
}

async function close(): Promise<void> {
  await terminal.close()
  await Promise.all(opened.map((one) => one.close()))
  await rm(folder, { recursive: true, force: true })
}

process.once('SIGINT', () => {
  void close().finally(() => process.exit(130))
})
await runDemo().catch((thrown: unknown) => {
  narrator.fail(messageOf(thrown))
})
for (const command of narrator.allHeld ? [] : terminal.running) {
  narrator.typed(command.line)
  for (const line of command.output().trimEnd().split('\n').slice(-lastLines)) narrator.report(line)
}
await close()
narrator.sumUp()
process.exitCode = narrator.allHeld ? 0 : 1
