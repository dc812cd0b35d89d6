/** Replays one scenario on a cluster of its own, and records what customers and operators saw. */
import { once } from 'node:events'
import http from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { loopbackHosts } from '../../harness/loopback.js'
import type { ProcessCluster } from '../../harness/process-cluster.js'
import type { Harm } from '../harm.js'
import { closingAfter } from '../shop-cluster.js'
import { openCluster } from './operators.js'
import { port } from './programs.js'
import { accidents, type Scenario } from './scenarios.js'
import { hostCount, Site } from './site.js'

export interface ScenarioResult {
  /** Its time is that of the replica that was harmed longest. */
  readonly harm: Harm
  readonly isStillHarmed: boolean
  readonly fewestServing: number
  readonly rolledBack: 'by the nodes' | 'by a person' | 'refused' | 'no'
  /** The replicas that serve with the change at the end. */
  readonly changed: number
  /** The notices that a rollout without trouble would not have sent. */
  readonly notices: readonly Notice[]
  /** The next steps that `show` has given at any time. */
  readonly advice: readonly string[]
}

interface Notice {
  readonly type: string
  readonly text: string
}

const routineEvents = ['approval.wanted', 'change.approved', 'change.active', 'rollout.moved']
/** This is longer than the minute after which the nodes remind people of an open incident. */
const watchMs = 75_000
/** A person rolls a harmful change back if the nodes have not done so by then. */
const personAfterMs = 90_000

export async function replayScenario(scenario: Scenario): Promise<ScenarioResult> {
  const notices: Notice[] = []
  const address = loopbackHosts(1).join()
  // One server is both the operators' webhook and the backend of the proxies.
  const server = http.createServer((request, response) => {
    if (request.method !== 'POST') response.end()
    else
      json(request).then(
        (notice) => {
          notices.push(notice as Notice)
          response.end()
        },
        () => response.destroy(),
      )
  })
  await once(server.listen(port, address), 'listening')
  try {
    return await closingAfter(await openCluster(`http://${address}:${port}/`), async (harness) => {
      const site = new Site(harness, scenario, address)
      try {
        await site.start()
        const measured = await measure(harness, site, scenario)
        return { ...measured, notices: notices.filter(({ type }) => !routineEvents.includes(type)) }
      } finally {
        site.stop()
      }
    })
  } finally {
    server.close().closeAllConnections()
  }
}

async function measure(
  harness: ProcessCluster,
  site: Site,
  scenario: Scenario,
): Promise<Omit<ScenarioResult, 'notices'>> {
  const { hosts } = site
  const advice = new Set<string>()
  let fewestServing = hostCount
  const count = (): void => {
    fewestServing = Math.min(fewestServing, hosts.filter((host) => host.isServing).length)
  }
  const readAdvice = async (): Promise<void> => {
    if (site.changeId === '') return
    // During an election there is no answer, and the next call makes up for it.
    const answer = await harness.client
      .adoption({ changeIds: [site.changeId] })
      .catch(() => undefined)
    for (const step of answer?.value[0]?.nextSteps ?? []) advice.add(step)
  }
  const timers = [setInterval(count, 100), setInterval(() => void readAdvice(), 2000)]
  try {
    await scenario.play(site)
    await (accidents.includes(scenario) ? delay(watchMs) : recover(site))
  } finally {
    timers.forEach(clearInterval)
  }
  const harms = hosts.map(({ downtime }) => downtime.harmedMs).filter((ms) => ms > 0)
  return {
    harm: { units: harms.length, lastedMs: Math.max(0, ...harms) },
    isStillHarmed: hosts.some(({ downtime }) => downtime.isHarmed),
    fewestServing,
    changed: hosts.filter((host) => host.servesChange).length,
    rolledBack: await rollbackOf(site),
    advice: [...advice],
  }
}

async function recover(site: Site): Promise<void> {
  await site.within(personAfterMs, () => site.isRolledBack())
  await site.rollBackByHand()
  await site.within(
    watchMs,
    async () => (await site.isLive()) && site.hosts.every((host) => host.isServing),
  )
}

async function rollbackOf(site: Site): Promise<ScenarioResult['rolledBack']> {
  if (await site.isRolledBack()) return site.byHand === 'done' ? 'by a person' : 'by the nodes'
  return site.byHand === 'refused' ? 'refused' : 'no'
}
