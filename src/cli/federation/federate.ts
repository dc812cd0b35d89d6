import type { Command } from 'commander'
import { pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { OpenSession } from '../command-module.js'
import { connectTo } from '../join/cluster-files.js'
import { acknowledge } from '../join/member.js'
import { entryAt } from '../join/wait.js'
import { escapeLine } from '../terminal-text.js'
import {
  explainRest,
  findOutdated,
  CourierMemory,
  readFollowed,
  survey,
  takeStep,
  withoutOldHistory,
  type CourierAuthor,
  type Followed,
  type FederationRoute,
  type Surveyed,
} from '../../tasks/federation/index.js'
import { reportCourier } from './courier-report.js'
import { showFederation } from './federation-status.js'
import { chooseRoutes, openRoutes, routeHelp } from './routes.js'
import { failureJson } from '../output.js'
import type { Session } from '../session.js'

const lookMs = 10_000
/** The wait before a failed step is retried, and between two looks at all changes. */
const retryAfterMs = 10 * 60 * 1000
/** The shorter wait for a step that only needs the other cluster's nodes to cosign again. */
const soonMs = 60 * 1000
const reportEveryMs = 60 * 1000

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[cluster...]', routeHelp)
    .option('--once', 'check for changes once, then exit; fail if one could not be brought')
    .addHelpText('after', remarks)
    .action(async (given: readonly string[], { once }: { readonly once?: true }) => {
      const session = open()
      const texts = chooseRoutes(session, given)
      const { person, signer } = await session.signer()
      if (session.isDryRun) {
        session.actAs(person)
        await showFederation(session, texts)
        return
      }
      await acknowledgeIfNew(session, person, signer)
      const routes = await openRoutes(session, texts)
      if (session.options.yes !== true) {
        for (const route of routes)
          session.output.note(carriedLines(route.name, await readFollowed(route)))
      }
      await session.confirm(`Propose every verified change from these clusters as ${person}?`)
      if (once !== true) session.environment.runAs('daemon')
      const { stop, done } = session.abortOnInterrupt()
      const importers = routes.map((route) => importerOf(session, route, { person, signer }))
      try {
        do {
          for (const look of importers) {
            if (stop.signal.aborted) break
            const exitCode = await look()
            if (once === true) session.exitCode ||= exitCode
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
this one. \`federation follow\` makes the folder for its --dir.
It stores nothing: you can restart it or run several.
It can sign as a service whose key has the use "propose". Such a key can propose
only verified changes (docs/operating/federation.md).
With --json each event is one line. result.event is brought, noted, outdated,
refused or unreachable.`

/** `federation follow` only proposes the courier's key, which counts once it has signed something. */
async function acknowledgeIfNew(
  session: Session,
  person: string,
  signer: AsyncSigner,
): Promise<void> {
  const cluster = await session.cluster()
  const client = await connectTo(session, cluster)
  try {
    const entry = await entryAt(client, `/sys/keys/${signer.keyId}`)
    if (entry === undefined) {
      throw failure(
        'UNKNOWN_KEY',
        `The key of ${person} is not registered.`,
        'Have the changes of `countersign federation follow` approved first.',
      )
    }
    if (entry.key?.state === 'pending')
      await acknowledge(session, client, cluster, { person, signers: [signer] })
  } finally {
    client.close()
  }
}

/**
 * Describes which changes will be imported. Later changes are signed without another prompt, under the federation
 * document that is current then.
 */
function carriedLines(name: string, { cluster }: Followed): readonly string[] {
  const { carry, after } = cluster
  return carry.map(
    ({ from, to, except }) =>
      `${escapeLine(name)}: changes under ${escapeLine(from)}, proposed here under ${escapeLine(to)} after ${after}${except ? `, except ${escapeLine(except.join(', '))}` : ''}`,
  )
}

/** Imports one cluster's due changes. Errors are only reported, so a failed or malicious cluster blocks no other. */
function importerOf(
  session: Session,
  route: FederationRoute,
  author: Omit<CourierAuthor, 'nowMs'>,
) {
  const { environment, output } = session
  const cluster = route.name
  const retryAt = new Map<string, number>()
  const reported = new Set<string>()
  const memory = new CourierMemory()
  let lookAtAllMs = 0
  let exitCode = 0
  /** The error code of each step that has failed at its last attempt. */
  const failedSteps = new Map<string, string>()
  /** The first error code of the current look, or empty. A missing secret goes first, because the nodes ask people for it. */
  let stuck = ''
  let lastReport = { atMs: -Infinity, stuck }

  /** Returns the exit code of the first failure, or 0. */
  return async function look(): Promise<number> {
    stuck = ''
    try {
      const followed = await readFollowed(route)
      for (const note of await findOutdated(route, followed))
        warn(note, { event: 'outdated', note })
      const isAll = environment.wallMs() >= lookAtAllMs
      await memory.check(route, followed)
      if (isAll) memory.relist()
      for (let isMoving = true; isMoving;) {
        const all = withoutOldHistory(await survey(route, followed, memory))
        let hasBrought = false
        for (const one of all) hasBrought = (await bring(followed, one)) || hasBrought
        isMoving = hasBrought && all.some(({ isBehind }) => isBehind)
      }
      if (isAll) lookAtAllMs = environment.wallMs() + retryAfterMs
      if (reported.delete(route.name)) output.note(`${route.name} is reachable again`)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      fail(route.name, error, {
        event: error.code === 'ORIGIN_INVALID' ? 'refused' : 'unreachable',
      })
    }
    await reportIfDue()
    return exitCode
  }

  async function reportIfDue(): Promise<void> {
    const atMs = environment.wallMs()
    if (stuck === lastReport.stuck && atMs < lastReport.atMs + reportEveryMs) return
    lastReport = { atMs, stuck }
    await reportCourier(session, author, { source: cluster, failure: stuck }).catch(
      (thrown: unknown) => {
        const { message } = CountersignError.from(thrown)
        warn(
          `no node has noted that the courier from ${cluster} runs. ${message}`,
          undefined,
          `${cluster} report`,
        )
      },
    )
  }

  /** Returns true if it has taken a step. */
  async function bring(followed: Followed, surveyed: Surveyed): Promise<boolean> {
    const there = surveyed.there.changeId
    const { next, dueAt = 0, lacking, isReplaced } = surveyed
    const note = surveyed.here.lackedSecrets?.length ? explainRest(surveyed) : surveyed.note
    const subject = `${cluster} ${shortId(there)}`
    if (isReplaced && lacking.length > 0) {
      const message = `It was ${surveyed.note ?? ''}. Set the rest here by hand: ${lacking.join(', ')}.`
      fail(subject, new CountersignError('ORIGIN_STALE', message), { event: 'refused', there })
    } else if (note !== undefined) warn(`${subject}: ${note}`, { event: 'noted', there, note })

    const nowMs = environment.wallMs()
    // A new document may fix what has failed under the old one.
    const step = `${followed.modRevision} ${there} ${next}`
    if (surveyed.stuck === 'SECRET_MISSING') stuck = surveyed.stuck
    stuck ||=
      surveyed.stuck ??
      (next === 'propose' && lacking.length === 0 ? '' : (failedSteps.get(step) ?? ''))
    if (next === 'none' || nowMs < Math.max(dueAt, retryAt.get(step) ?? 0)) return false
    // Back off after a failure: a receipt is costly for the other cluster, and most failures are permanent.
    retryAt.set(step, nowMs + retryAfterMs)
    try {
      const here = await takeStep(route, followed, surveyed, { ...author, nowMs })
      failedSteps.delete(step)
      if (here === undefined) return false
      retryAt.delete(step)
      const { changeId, state, kind, title } = here
      output.result({ event: 'brought', cluster, there, changeId, kind, state }, () => [
        `${subject} -> ${shortId(changeId)}  ${state}  ${escapeLine(title)}`,
      ])
      return true
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (errorTable[error.code].retryable) retryAt.delete(step)
      if (error.code === 'ORIGIN_TOO_EARLY') {
        // The proof is not recent enough yet. Retry later: idle nodes cosign their state only every two minutes.
        retryAt.set(step, nowMs + soonMs)
        output.note(`${subject} waits until the nodes there have signed its time`)
      } else if (next !== 'propose' || lacking.length > 0) {
        failedSteps.set(step, error.code)
        fail(subject, error, { event: 'refused', there })
      }
      return false
    }
  }

  function fail(subject: string, error: CountersignError, event: object): void {
    exitCode ||= errorTable[error.code].exit
    stuck ||= error.code
    const key = 'there' in event ? `${subject} ${error.code}` : subject
    const line = `${subject}: ${plainWords(error.message)} (${error.code})`
    warn(line, { ...event, error: failureJson(error) }, key)
  }

  /** Reports each problem once, however often it is retried. */
  function warn(line: string, event: object | undefined, key: string = line): void {
    if (reported.has(key)) return
    reported.add(key)
    output.warn(escapeLine(line))
    if (event !== undefined) output.result({ ...event, cluster }, () => [])
  }
}
