/** `--wait`: follows changes until all reporting replicas run them, or run the old values again after a rollback. */
import { setTimeout as delay } from 'node:timers/promises'
import { isOpen, isPrivacy, isRolledOut } from '../../core/approval/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { cancelled, failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { parseTime, timeText } from '../../base/time-text.js'
import { adoptionIfKnown, hasNoService, readRestrictions } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { plainWords, stageNumberText } from '../../domain/wording/index.js'
import { steeringAdvice } from '../../domain/rollbacks/index.js'
import {
  isExplainedByReplicas,
  livenessOf,
  nextStepTexts,
  waitsForText,
} from '../../domain/rollouts/words/index.js'
import { recoveredText } from '../../domain/incidents/words/index.js'
import { shownState, waitsFor } from '../../domain/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { explain } from '../failure-text.js'
import { createLog, type Output } from '../output.js'
import { adoptionSentence } from '../present/adoption.js'
import { countsText } from '../present/cause.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import type { ChangeView } from '../../domain/queries/index.js'

export interface WaitOptions {
  /** In milliseconds. */
  readonly wait?: number
}

export function waitOption(until = 'all reporting replicas run it') {
  const parse = (text: string): number => (text === '0' ? 0 : parseTime(text))
  return ['--wait <time>', `wait at most this long until ${until}`, parse] as const
}

export const recoveryWaitOption = waitOption('all reporting replicas run the old values again')

export interface Awaited {
  readonly changeId: string
  readonly of: Adoption['of']
  /** The part of `--wait` that the command has used up for this change. */
  readonly spentMs?: number
}

/**
 * Runs a signing command, and then waits for the changes that it returns. With `--json` the command's result is held
 * back, because the one line has to tell how the wait ended.
 */
export async function thenWait(
  session: Session,
  { wait }: WaitOptions,
  command: (session: Session) => Promise<readonly Awaited[]>,
): Promise<void> {
  const { output } = session
  if (wait === undefined || session.isDryRun) {
    await command(session)
    return
  }
  let postponed: object = {}
  const result: Output['result'] = (value, lines) => {
    if (output.json) postponed = value
    else output.result(value, lines)
  }
  session.environment.runAs('job')
  const awaited = await command({ ...session, output: { ...output, result } })
  const leftMs = awaited.reduce((left, { spentMs = 0 }) => left - spentMs, wait)
  const adoptions = await waitFor(session, awaited, leftMs)
  if (output.json) output.result({ ...postponed, adoptions }, () => [])
}

/** Waits for the changes in turn, within one time limit. Resolves only if reporting replicas run all of them. */
export async function waitFor(
  session: Session,
  awaited: readonly Awaited[],
  waitMs: number,
): Promise<readonly Adoption[]> {
  if (awaited.length === 0) {
    const message = 'No change wrote these values, so no replica has reported on them.'
    throw failure('NOT_LIVE', message, 'Leave out --wait.')
  }
  const client = await session.client()
  const { stop, done } = session.abortOnInterrupt()
  session.environment.runAs('job')
  const context = { session, client, signal: stop.signal, endMs: performance.now() + waitMs }
  const adoptions: Adoption[] = []
  try {
    for (const one of awaited) adoptions.push(await new Wait(context, one).finish())
  } finally {
    done()
  }
  return adoptions
}

interface Context {
  readonly session: Session
  readonly client: CountersignClient
  readonly signal: AbortSignal
  /** On the clock of `performance.now()`. */
  readonly endMs: number
}

interface AwaitedState {
  readonly change: ChangeView
  /** Absent until the change, or the rollback that is awaited, has taken effect. */
  readonly adoption?: Adoption
}

/** Reports are not in the log, so no watch tells of them. */
export const pauseMs = { first: 50, most: 1000 }
/** Some CI systems kill a job that prints nothing for ten minutes. */
export const quietMsMax = 5 * 60_000
/** The nodes record a recovery a moment after the last replica has reported it. */
const recordingMs = 3000

class Wait {
  readonly #context: Context
  readonly #awaited: Awaited
  readonly #id: string
  /** Progress is printed even with `--json`, as that of `gate` is. */
  readonly #log: Output
  readonly #advised = new Set<string>()
  #hasAskedForReaders = false
  #said = { text: '', atMs: 0 }

  constructor(context: Context, awaited: Awaited) {
    this.#context = context
    this.#awaited = awaited
    this.#id = shortId(awaited.changeId)
    this.#log = createLog(context.session)
  }

  async finish(): Promise<Adoption> {
    const { signal, endMs } = this.#context
    for (let pause = pauseMs.first; ; pause = Math.min(2 * pause, pauseMs.most)) {
      const found = await this.#read().catch((thrown: unknown) => CountersignError.from(thrown))
      if (signal.aborted) throw cancelled(`Interrupted. Change ${this.#id} goes on.`)
      const isError = found instanceof CountersignError
      if (isError && !errorTable[found.code].retryable) throw found
      if (!isError && found.adoption?.isComplete === true)
        return this.#succeed(found.change, found.adoption)
      if (!isError) await this.#refuseUnread(found)
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) throw isError ? found : this.#timedOut(found)
      this.#say(isError ? `${escapeLine(explain(found).message)} Trying again.` : this.#text(found))
      if (!isError) this.#advise(found.adoption)
      await delay(Math.min(pause, leftMs), undefined, { signal }).catch(() => undefined)
    }
  }

  /** In an open cluster, a replica that has not joined may still start and report. */
  async #refuseUnread(standing: AwaitedState): Promise<void> {
    const { change, adoption } = standing
    if (adoption?.units !== 0 || this.#hasAskedForReaders) return
    this.#hasAskedForReaders = true
    const { client } = this.#context
    const isPrivate = (await readRestrictions(client)).some(isPrivacy)
    if (
      !isPrivate ||
      !change.paths.every(isRolledOut) ||
      !(await hasNoService(client, change.paths))
    )
      return
    const message = `No service reads the paths of change ${this.#id}, so no replica reports on it.`
    throw this.#failure('NOT_LIVE', message, 'Check the paths, or leave out --wait.', standing)
  }

  /** Throws if the change can no longer become what is awaited. */
  async #read(): Promise<AwaitedState> {
    const { client, signal } = this.#context
    const { changeId, of } = this.#awaited
    const { value: change } = await client.getChange(changeId, { signal })
    if (isOpen(change)) return { change }
    if (change.activation === undefined) throw this.#closed(change)
    if (change.state === 'ROLLED_BACK' && of === 'change') throw await this.#rolledBack(change)
    const [adoption] = (await client.adoption({ changeIds: [changeId] }, { signal })).value
    if (adoption === undefined) return { change }
    if (adoption.of === of) return { change, adoption }
    // A rollback has come between the two reads. The next read tells it from an end.
    if (of === 'change' && change.end === undefined)
      throw await this.#rolledBack({ ...change, state: 'ROLLED_BACK' })
    return { change }
  }

  #text({ change, adoption }: AwaitedState): string {
    if (isOpen(change)) return escapeLine(waitsFor(change))
    if (adoption === undefined) {
      const isAsked = this.#awaited.of === 'rollback' && change.state === 'ACTIVE'
      return isAsked ? 'It is still active.' : 'The node does not say which replicas run it.'
    }
    const { rollout, explanation } = change
    const sentence = adoptionSentence(adoption, this.#context.session.environment.wallMs())
    if (rollout === undefined || ['everywhere', 'ended'].includes(rollout.state)) return sentence
    const lack = waitsForText(adoption)
    const hold = explanation.blocked.find(
      (one) => lack === undefined || !isExplainedByReplicas(one),
    )
    const stage = stageNumberText(rollout)
    const why =
      hold === undefined ? lack && `Waiting: ${lack}` : escapeLine(plainWords(hold.message))
    return [`${stage}: ${sentence}`, why ?? []].flat().join('. ')
  }

  /** Redraws one line at a terminal. A log gets a line for each difference, and one every few minutes without any. */
  #say(text: string): void {
    const { environment } = this.#context.session
    const atMs = environment.wallMs()
    if (text === this.#said.text && atMs - this.#said.atMs < quietMsMax) return
    this.#said = { text, atMs }
    if (environment.stderr.isTerminal) this.#log.progress(`${this.#id}  ${text}`)
    else this.#log.note(`${timeText(atMs)}  ${this.#id}  ${text}`)
  }

  /** Says each way on once, so that nobody waits to the end for what only people can do. */
  #advise(adoption: Adoption | undefined): void {
    for (const step of nextStepTexts(adoption)) {
      if (!this.#advised.has(step)) this.#log.note(step)
      this.#advised.add(step)
    }
  }

  async #succeed({ end }: ChangeView, adoption: Adoption): Promise<Adoption> {
    const sentence = adoptionSentence(adoption, this.#context.session.environment.wallMs())
    const head =
      adoption.of === 'change'
        ? `Change ${this.#id} is ${livenessOf(adoption) === 'written' ? 'written' : 'live'}`
        : end?.state === 'ended'
          ? `Change ${this.#id} has ended`
          : `The rollback of change ${this.#id} is finished${await this.#recovered()}`
    this.#log.note(`${this.#log.remarkStyle.green(head)}: ${sentence}`)
    this.#advise(adoption)
    return adoption
  }

  async #recovered(): Promise<string> {
    const { client, signal, endMs } = this.#context
    const untilMs = Math.min(endMs, performance.now() + recordingMs)
    for (;;) {
      const read = await client.getIncident(this.#awaited.changeId, { signal }).catch(() => null)
      const text = read === null ? undefined : recoveredText(read.value)
      if (text !== undefined) return `, recovered ${text}`
      if (read?.value.awaitsRecovery !== true || performance.now() >= untilMs) return ''
      await delay(4 * pauseMs.first)
    }
  }

  #timedOut(standing: AwaitedState): CountersignError {
    const isRollback = this.#awaited.of === 'rollback'
    const head = isRollback
      ? `The rollback of change ${this.#id} is not finished`
      : `Change ${this.#id} is not known to be live`
    const message = `${head}: ${this.#text(standing)}`
    return this.#failure('NOT_LIVE', message, this.#nextStep(standing), standing)
  }

  #nextStep({ change, adoption }: AwaitedState): string {
    const isRollback = this.#awaited.of === 'rollback'
    const steering = isRollback ? undefined : steeringAdvice(change)
    if (steering !== undefined) {
      this.#advise(adoption)
      return steering
    }
    const steps = nextStepTexts(adoption)
    if (steps.length > 0) return steps.map((step) => step.replace(/\.$/, '')).join('. ')
    return adoption?.units === 0
      ? 'Have the replicas that read its paths report: see docs/reference/unit-reports.md#when-a-stage-passes-and-when-it-fails.'
      : `Wait longer: countersign ${isRollback ? 'incident ' : ''}show ${this.#id} --wait 10m`
  }

  async #rolledBack(change: ChangeView): Promise<CountersignError> {
    if (change.end?.state === 'ended') {
      const message = `Change ${this.#id} was temporary, and has ended.`
      return this.#failure('NOT_ACTIVE', message, `See when: countersign show ${this.#id}`, {
        change,
      })
    }
    const { client, signal } = this.#context
    const adoption = await adoptionIfKnown(client, change.changeId)
    const incident = await client.getIncident(change.changeId, { signal }).catch(() => null)
    const counts = incident === null ? undefined : countsText(incident.value)
    if (counts !== undefined) this.#log.note(`Requests: ${counts}`)
    const standing = { change, ...(adoption && { adoption }) }
    const now = adoption === undefined || adoption.units === 0 ? '.' : `: ${this.#text(standing)}`
    const message = `Change ${this.#id} was rolled back${now}`
    this.#advise(adoption)
    const next = `See why: countersign incident show ${this.#id}`
    return this.#failure('CHANGE_ROLLED_BACK', message, next, standing)
  }

  #closed(change: ChangeView): CountersignError {
    const message = `Change ${this.#id} is ${change.state.toLowerCase()}, so it will not go live.`
    return this.#failure('NOT_ACTIVE', message, `See why: countersign show ${this.#id}`, { change })
  }

  #failure(code: ErrorCode, message: string, next: string, { change, adoption }: AwaitedState) {
    const { changeId } = change
    const details = { changeId, state: shownState(change), adoption: adoption ?? null, next }
    return new CountersignError(code, message, { details })
  }
}
