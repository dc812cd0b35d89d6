/** Hands a request to every node, again and again, until the cluster has decided on it. */
import { openStates } from '../../core/approval/index.js'
import { pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure, ignoring } from '../../base/failures.js'
import { invariant } from '../../base/invariant.js'
import { shortId } from '../../base/short-id.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  openRequest,
  type HandedIn,
  type SignedRequest,
} from '../../client/api/invitations/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { askEach } from '../nodes/ask-every-node.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export interface Wanted<Outcome> {
  readonly request: SignedRequest
  /** The path that the change writes. */
  readonly path: string
  /** Returns undefined to go on waiting. `answers` are those of the nodes that took the request in this round. */
  readonly outcome: (
    answers: readonly HandedIn[],
    say: (line: string) => void,
  ) => Promise<Outcome | undefined>
}

/** Approvals can take days, so the rounds slow down. */
const pauseMs = { first: 500, max: 5000, factor: 1.05 }
const codeForm = /^[0-9A-Z]{4}(-[0-9A-Z]{4}){3}$/

export async function waitUntilAdded<Outcome>(
  session: Session,
  client: CountersignClient,
  wanted: Wanted<Outcome>,
): Promise<Outcome> {
  const [outcome] = await waitUntilAllAdded(session, client, [wanted])
  invariant(outcome !== undefined, 'A wait has ended without its outcome.')
  return outcome
}

/** Returns the outcomes in the order of the requests. */
export async function waitUntilAllAdded<Outcome>(
  session: Session,
  client: CountersignClient,
  all: readonly Wanted<Outcome>[],
): Promise<readonly Outcome[]> {
  const said = new Set<string>()
  const waits = all.map((wanted) => new Wait(session, client, wanted, said))
  const outcomes = new Map<Wait<Outcome>, Outcome>()
  const { stop, done } = session.abortOnInterrupt()
  try {
    for (let ms = pauseMs.first; !stop.signal.aborted; ms *= pauseMs.factor) {
      const open = waits.filter((wait) => !outcomes.has(wait))
      const rounds = []
      for (const wait of open) rounds.push({ wait, round: await wait.handIn() })
      for (const { wait, round } of rounds) {
        if (round.answers.length > 0) wait.advise(all.length)
        const outcome = await wait.check(round)
        if (outcome !== undefined) outcomes.set(wait, outcome)
      }
      if (outcomes.size === waits.length)
        return waits.map((wait) => outcomes.get(wait)).filter((one) => one !== undefined)
      await pause(Math.min(ms, pauseMs.max), stop.signal)
    }
  } finally {
    done()
  }
  throw failure(
    'CANCELLED',
    'Stopped waiting. Your request stays. Run the same command again to continue.',
    'Run the same command again.',
  )
}

interface Round {
  readonly answers: readonly HandedIn[]
  readonly refusal?: CountersignError
}

class Wait<Outcome> {
  readonly #session: Session
  readonly #client: CountersignClient
  readonly #wanted: Wanted<Outcome>
  /** Shared by the requests of one command, so that it says each thing once. */
  readonly #said: Set<string>
  #isHandedIn = false
  #changeId: string | undefined

  constructor(
    session: Session,
    client: CountersignClient,
    wanted: Wanted<Outcome>,
    said: Set<string>,
  ) {
    this.#session = session
    this.#client = client
    this.#wanted = wanted
    this.#said = said
  }

  async check({ answers, refusal }: Round): Promise<Outcome | undefined> {
    this.#warnOfRivals(answers)
    try {
      // The open change is read first, so that one that becomes active in between is not taken for closed.
      const query = { states: openStates, prefix: this.#wanted.path, limit: 1 }
      const [open] = (await this.#client.listChanges(query).catch(unlessPrivate))?.value ?? []
      const outcome = await this.#wanted.outcome(answers, (line) => this.#say(line))
      if (outcome !== undefined) return outcome
      if (open !== undefined) {
        this.#changeId = open.changeId
        const author = escapeLine(open.author)
        const id = escapeLine(shortId(open.changeId))
        this.#say(`${author} proposed it as change ${id}. Waiting until it is active ...`)
        return undefined
      }
      await this.#refuseClosed()
    } catch (thrown) {
      if (!isPassing(thrown)) throw thrown
      this.#say('The cluster does not answer. Trying again ...')
      return undefined
    }
    if (refusal !== undefined) throw refusal
    return undefined
  }

  /** A refusal counts only if no node takes the request. */
  async handIn(): Promise<Round> {
    const how = { deadlineMs: this.#session.eachNodeMs }
    const { mailbox } = this.#client
    const results = await askEach(this.#client, (at) =>
      mailbox.handIn(at, this.#wanted.request, how),
    )
    const answers = results.flatMap(({ answer }) => answer ?? [])
    const [refusal] = results
      .flatMap(({ error }) => error ?? [])
      .filter((error) => error.code === 'QUOTA_EXCEEDED' || !isPassing(error))
    const { output } = this.#session
    if (answers.length > 0 && !this.#isHandedIn) {
      this.#isHandedIn = true
      const { terms, shortCode } = openRequest(this.#wanted.request)
      output.result({ event: 'requested', kind: terms.adds, id: terms.id, shortCode }, () => [
        `fingerprint of ${terms.id}  ${output.style.bold(shortCode)}`,
      ])
    }
    return { answers, ...(answers.length === 0 && refusal && { refusal }) }
  }

  advise(requests: number): void {
    const tell = `Tell ${requests > 1 ? 'those fingerprints' : 'that fingerprint'} to those who add you, by phone or in person.`
    if (this.#session.output.detail === 'brief') {
      this.#say(`${tell} Waiting (after Ctrl-C, run this again) ...`)
      return
    }
    this.#say(`The cluster has your request. ${tell}`)
    this.#say('Waiting for them. You can leave with Ctrl-C, and run this again later.')
  }

  #warnOfRivals(answers: readonly HandedIn[]): void {
    const { output } = this.#session
    for (const code of answers
      .flatMap(({ rivals }) => rivals)
      .filter((one) => codeForm.test(one))) {
      if (this.#said.has(code)) continue
      this.#said.add(code)
      if (output.json) output.result({ event: 'contested', shortCode: code }, () => [])
      output.warn(
        `this invitation was also used for the request ${code}. If that was not you, tell the person who invited you now.`,
      )
    }
  }

  async #refuseClosed(): Promise<void> {
    if (this.#changeId === undefined) return
    const { state = 'OPEN' } =
      (await this.#client.getChange(this.#changeId).catch(unlessPrivate))?.value ?? {}
    if (state === 'ACTIVE' || openStates.some((open) => open === state)) return
    const id = shortId(this.#changeId)
    throw failure(
      'NOT_OPEN',
      `The change ${id} that adds you is ${state.toLowerCase()}.`,
      'Ask the person who invited you. If they propose it again, run this again.',
    )
  }

  #say(line: string): void {
    if (!this.#said.has(line)) this.#session.output.note(line)
    this.#said.add(line)
  }
}

function isPassing(thrown: unknown): boolean {
  return errorTable[CountersignError.from(thrown).code].retryable
}

/** A private cluster tells somebody who is not a member yet only whether their key is registered. */
export const unlessPrivate = ignoring('TOKEN_NEEDED')

export async function entryAt(
  client: CountersignClient,
  path: string,
): Promise<EntryView | undefined> {
  return (await client.get(path).catch(ignoring('UNKNOWN_PATH')))?.value
}
