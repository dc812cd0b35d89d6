import type { Command } from 'commander'
import { pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { plainWords } from '../../client/review/index.js'
import type { ChangeSummary } from '../../queries/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import {
  lookMs,
  readFollowed,
  retryAfterMs,
  soonMs,
  survey,
  takeStep,
  type Followed,
  type Route,
} from '../../client/federation/index.js'
import { openRoutes } from './routes.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<cluster...>',
      'NAME=FOLDER: its name under /sys/federation/, and the folder with its public files',
    )
    .option('--once', 'check for changes once, then exit')
    .addHelpText('after', remarks)
    .action(async (texts: readonly string[], { once }: { readonly once?: true }) => {
      const session = open()
      const { person, signer } = await session.signer()
      const routes = await openRoutes(session, texts)
      if (session.options.yes !== true) {
        for (const route of routes)
          session.output.note(...carriedLines(route.name, await readFollowed(route)))
      }
      await session.confirm(`Propose every verified change from these clusters as ${person}?`)
      if (once !== true) session.environment.outliveOutput()
      const { stop, done } = session.abortOnInterrupt()
      const kept = {
        report: new ProgressReport(session.output),
        retryAt: new Map<string, number>(),
      }
      try {
        do {
          for (const route of routes) {
            if (stop.signal.aborted) break
            await importChanges(session, route, { person, signer }, kept)
          }
          if (once !== true) await pause(lookMs, stop.signal)
        } while (once !== true && !stop.signal.aborted)
      } finally {
        done()
        for (const { there } of routes) there.close()
      }
    })
}

const remarks = `
Run it next to this cluster. It polls the other clusters; they never connect to
this one. The folder of another cluster needs its cluster.json, genesis.json and
ca.pem, and no keys. It keeps no state: you can restart it or run several.
It can sign as a service whose key has the use "propose". Such a key can propose
only verified changes (docs/federation.md).
With --json each event is one line. result.event is brought, refused or
unreachable.`

/**
 * Describes which changes will be imported. Later changes are signed without another prompt, under the federation
 * document that is current then.
 */
function carriedLines(name: string, { cluster }: Followed): readonly string[] {
  const { carry, after } = cluster
  return carry.map(
    ({ from, to }) =>
      `${escapeLine(name)}: changes under ${escapeLine(from)}, proposed here under ${escapeLine(to)} after ${after}`,
  )
}

/** Imports one cluster's due changes. Errors are only reported, so a failed or malicious cluster blocks no other. */
async function importChanges(
  session: Session,
  route: Route,
  author: Omit<Parameters<typeof takeStep>[3], 'nowMs'>,
  { report, retryAt }: { readonly report: ProgressReport; readonly retryAt: Map<string, number> },
): Promise<void> {
  try {
    const followed = await readFollowed(route)
    for (const surveyed of await survey(route, followed)) {
      const { there, next, dueAt = 0 } = surveyed
      const nowMs = session.environment.wallMs()
      const step = `${route.name} ${there.changeId} ${next}`
      if (next === 'none' || nowMs < Math.max(dueAt, retryAt.get(step) ?? 0)) continue
      // Back off after a failure: a receipt is costly for the other cluster, and most failures are permanent.
      retryAt.set(step, nowMs + retryAfterMs)
      try {
        const here = await takeStep(route, followed, surveyed, { ...author, nowMs })
        if (here === undefined) continue
        retryAt.delete(step)
        report.brought(route.name, there, here)
      } catch (thrown) {
        const error = CountersignError.from(thrown)
        if (errorTable[error.code].retryable) retryAt.delete(step)
        // The proof is not recent enough yet. Retry later: idle nodes cosign their state only every two minutes.
        if (error.code === 'ORIGIN_TOO_EARLY') retryAt.set(step, nowMs + soonMs)
        else report.refused(route.name, there, error)
      }
    }
    report.reached(route.name)
  } catch (thrown) {
    report.unreachable(route.name, CountersignError.from(thrown))
  }
}

/** Reports each problem once, however often it is retried. */
class ProgressReport {
  readonly #output: Output
  readonly #reported = new Set<string>()

  constructor(output: Output) {
    this.#output = output
  }

  brought(cluster: string, there: ChangeSummary, here: ChangeSummary): void {
    const { changeId, state, kind } = here
    const result = { event: 'brought', cluster, there: there.changeId, changeId, kind, state }
    this.#output.result(result, () => [
      `${cluster} ${shortId(there.changeId)} -> ${shortId(changeId)}  ${state}  ${escapeLine(here.title)}`,
    ])
  }

  refused(cluster: string, there: ChangeSummary, error: CountersignError): void {
    if (!this.#isNew(`${cluster} ${there.changeId} ${error.code}`)) return
    this.#output.warn(
      `${cluster} ${shortId(there.changeId)}: ${escapeLine(plainWords(error.message))} (${error.code})`,
    )
    if (!this.#output.json) return
    const result = { event: 'refused', cluster, there: there.changeId, error: failureJson(error) }
    this.#output.result(result, () => [])
  }

  unreachable(cluster: string, error: CountersignError): void {
    if (!this.#isNew(cluster)) return
    this.#output.warn(`${cluster}: ${escapeLine(error.message)} Will try again. (${error.code})`)
    if (!this.#output.json) return
    this.#output.result({ event: 'unreachable', cluster, error: failureJson(error) }, () => [])
  }

  reached(cluster: string): void {
    if (this.#reported.delete(cluster)) this.#output.note(`${cluster} is reachable again`)
  }

  #isNew(text: string): boolean {
    const isNew = !this.#reported.has(text)
    this.#reported.add(text)
    return isNew
  }
}
