/** What happens in the three regions, scene by scene. */
import { setTimeout as delay } from 'node:timers/promises'
import { shortId } from '../../../src/base/short-id.js'
import type { Narrator } from '../../testing/harness/narrator.js'
import type { Courier } from './courier.js'
import type { Region } from './region.js'
import { waitFor, type Terminal } from './terminal.js'

export interface Demo {
  readonly narrator: Narrator
  readonly terminal: Terminal
  readonly eu: Region
  readonly us: Region
  readonly ap: Region
  readonly toUs: Courier
  readonly toAp: Courier
}

const first = 'First settings'
/** The second writes a path of the first, and the third depends on the second. */
const good = ['Larger carts', 'Still larger carts', 'A banner'] as const
const bad = 'Wait two seconds at most'

/** A node that has heard nothing since its start warns after five minutes. */
const silentWithinMs = 7 * 60_000

export async function follow({ narrator, terminal, toUs, toAp }: Demo): Promise<void> {
  narrator.scene('us follows eu, and ap follows us')
  for (const courier of [toUs, toAp]) {
    const before = terminal.count
    await courier.setUp()
    courier.start()
    narrator.reached('FOLLOWS', `with ${terminal.count - before} commands, approvals included`)
  }
}

export async function startServices({ narrator, eu, us, ap }: Demo): Promise<void> {
  narrator.scene('the first settings walk through all regions, and each keeps its own currency')
  const currencies = new Map([
    [eu, 'EUR'],
    [us, 'USD'],
    [ap, 'JPY'],
  ])
  await Promise.all([eu, us, ap].map((region) => region.inviteService()))
  await eu.change(first, ['currency=EUR', 'items=25'])
  await us.approve(await us.proposal(first))
  await us.change('Dollars', ['currency=USD'])
  await ap.change('Yen', ['currency=JPY'])
  await ap.approve(await ap.proposal(first))
  for (const region of currencies.keys()) await region.startService()
  for (const [region, currency] of currencies) {
    await region.serves(`Prices are in ${currency}. A cart holds 25 items.`)
    narrator.reached('SERVING', `two replicas in ${region.name}, in ${currency}`)
  }
}

export async function cutOff({ narrator, ap, toAp }: Demo): Promise<void> {
  narrator.scene('ap loses its link to us, and its nodes and its courier are killed')
  await toAp.setLink('cut')
  await toAp.kill()
  await ap.crash(ap.harness.cluster.nodes.map(({ id }) => id))
  await ap.serves('25 items')
  narrator.reached('SERVING', 'its nodes are back, but nobody starts the courier')
}

export async function changeWithCrashes({ narrator, terminal, eu, us, toUs }: Demo): Promise<void> {
  narrator.scene('a good change goes from eu to us, while both leaders and the courier are killed')
  const there = await eu.change(good[0], ['items=30', 'retries=1'], '--reason', 'Carts are full')
  await eu.crash([await eu.harness.leader()])
  await eu.rolledOut(there)
  const here = await us.proposal(good[0])
  await toUs.kill()
  await us.crash([await us.harness.leader()])
  toUs.start()
  const review = await terminal.run('show', shortId(here), ...us.as('bob'))
  for (const line of review.trimEnd().split('\n')) narrator.report(line)
  const facts = [/Carts are full/, /of 2 replicas ran it, 0 failed/, /0 of \d+ requests failed/]
  narrator.expect(
    facts.every((fact) => fact.test(review)),
    'REVIEW',
    'it has the reason, and the replicas and requests in eu',
  )
  const own = await us.harness.countersign('approve', here, '--as', 'alice')
  narrator.expect(
    !own.ok && own.error.code === 'SELF_APPROVAL',
    'SELF_APPROVAL',
    'alice wrote it in eu, and cannot approve it with her key of us',
  )
  await us.approve(here)
  const { rollout } = (await us.harness.client.getChange(here)).value
  narrator.expect(rollout?.stages === 2, 'STAGED', 'it has the stages of us')
}

export async function breakRequests({ narrator, eu, us, toUs }: Demo): Promise<void> {
  narrator.scene('a change that fails every request never leaves eu')
  await eu.serves('30 items')
  const changeId = await eu.change(bad, ['database/timeout_ms=2'])
  const { client } = eu.harness
  await waitFor(
    'the nodes to roll it back',
    async () => (await client.getChange(changeId)).value.state === 'ROLLED_BACK',
  )
  await eu.serves('30 items')
  await us.serves('30 items')
  const status = await toUs.status()
  for (const line of status.trimEnd().split('\n')) narrator.report(line)
  narrator.expect(
    status.includes(`eu ${shortId(changeId)}: rolled back there`),
    'ROLLED_BACK',
    'by the nodes of eu, and `federation status` says so',
  )
}

export async function changeTwice({ narrator, eu, us }: Demo): Promise<void> {
  narrator.scene('two more good changes reach us')
  const second = await eu.change(good[1], ['items=40', 'database/timeout_ms=3000'])
  await eu.change(good[2], ['banner=Welcome'], '--depends-on', shortId(second))
  let last = ''
  for (const title of good.slice(1)) {
    last = await us.proposal(title)
    await us.approve(last)
  }
  await us.rolledOut(last)
  await us.serves('40 items. A failed checkout is retried 1 times.')
  await expectOrder(narrator, us)
}

export async function noticeSilence({ narrator, terminal, ap }: Demo): Promise<void> {
  narrator.scene('ap notices that its courier is silent')
  await waitForWarnings(ap, true)
  const status = await terminal.run('status', ...ap.as('dave'))
  const [verdict = ''] = status.split('\n\n')
  for (const line of verdict.split('\n')) narrator.report(line)
  narrator.expect(/the courier from us is silent/i.test(verdict), 'SILENT', '`status` says so')
}

/** The link stays cut until `performance.now()` is `untilMs`, and at least until the courier has run into it. */
export async function catchUp({ narrator, ap, toAp }: Demo, untilMs: number): Promise<void> {
  narrator.scene('the courier of ap is started, and later the link returns')
  const courier = toAp.start()
  narrator.report(await courier.printed(/(us: .*\(\w+\))/))
  await waitForWarnings(ap, false)
  await delay(Math.max(0, untilMs - performance.now()))
  narrator.expect((await ap.brought()).length === 1, 'CUT_OFF', 'nothing has come meanwhile')
  await toAp.setLink('up')
  await ap.approve(await ap.proposal(good[0]))
  // The order must not depend on the approvers, so they take the last one first.
  const last = await ap.proposal(good[2])
  await ap.approve(last)
  await ap.approve(await ap.proposal(good[1]))
  await ap.rolledOut(last)
  await ap.serves('Prices are in JPY. A cart holds 40 items. A failed checkout is retried 1 times.')
  await expectOrder(narrator, ap)
}

async function waitForWarnings({ harness, name }: Region, isSilent: boolean): Promise<void> {
  for (const { id, client: address } of harness.cluster.file.nodes) {
    const agrees = async (): Promise<boolean> => {
      const { warnings = [] } = (await harness.client.status(address)).maintenance ?? {}
      return warnings.some(({ kind }) => kind === 'courier-silent') === isSilent
    }
    const what = `${id} of ${name} to ${isSilent ? 'miss' : 'hear'} the courier`
    await waitFor(what, agrees, silentWithinMs)
  }
}

async function expectOrder(narrator: Narrator, region: Region): Promise<void> {
  const found = (await region.brought()).toSorted(
    (a, b) => (a.activatedIndex ?? Infinity) - (b.activatedIndex ?? Infinity),
  )
  for (const { state, title } of found) narrator.report(`${state}  ${title}`)
  const titles = [first, ...good]
  narrator.expect(
    found.length === titles.length &&
      found.every(
        ({ state, title }, n) => state === 'ACTIVE' && title.endsWith(`: ${titles[n] ?? ''}`),
      ),
    'IN_ORDER',
    `${region.name} got each good change once, in order, and never the bad one`,
  )
}
