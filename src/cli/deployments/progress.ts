/** Reports a waiting gate's progress in whole lines and only when it changes, because a CI log cannot redraw. */
import { isOpen } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { commentLine, waitsFor } from '../../domain/changes/index.js'
import { explain } from '../failure-text.js'
import type { Output } from '../output.js'
import { nodeWarningLines } from '../present/rollout.js'
import { explanationLines } from '../present/state.js'
import { escapeLine } from '../terminal-text.js'
import { lengthText, timeText } from '../../base/time-text.js'
import type { ChangeView, DecisionView } from '../../domain/queries/index.js'
import { trialLines, trialsForLog } from '../present/trials.js'
import { shortId } from '../../base/short-id.js'

/** How long the gate may print nothing. Some CI systems kill a job that is silent for ten minutes. */
const quietMs = { first: 60_000, most: 300_000 }

const decisionWords: Readonly<Record<DecisionView['decision'], string>> = {
  approve: 'approved',
  reject: 'rejected',
  revoke: 'revoked their approval',
  ratify: 'ratified',
}

export class DeploymentProgress {
  readonly #log: Output
  readonly #nowMs: () => number
  readonly #beganMs: number
  #printedMs: number
  #quietMs = quietMs.first
  /** Log index of the last decision that was reported. */
  #decided = 0
  #situation = ''
  #isInOutage = false

  constructor(log: Output, nowMs: () => number) {
    this.#log = log
    this.#nowMs = nowMs
    this.#printedMs = nowMs()
    this.#beganMs = this.#printedMs
  }

  say(...lines: readonly (string | readonly string[])[]): void {
    this.#log.note(lines.flat())
    this.#printedMs = this.#nowMs()
  }

  seen(change: ChangeView): void {
    if (this.#isInOutage) this.#event('The cluster answers again.')
    this.#isInOutage = false
    const { decisions, state, revision, explanation } = change
    for (const decision of decisions.filter(({ index }) => index > this.#decided)) {
      const comment = commentLine(decision)
      const why = comment === undefined ? '' : `: "${comment}"`
      this.#event(`${decision.person} ${decisionWords[decision.decision]}${why}`, decision.at)
      this.#decided = decision.index
    }
    if (!isOpen(state)) return
    const obstacles = explanation.blocked.map(({ message }) => message)
    const trials = trialsForLog(change).filter(
      (trial) => trial.state !== 'untried' || trial.required,
    )
    const situation = JSON.stringify([state, revision, this.#decided, obstacles, trials])
    if (situation === this.#situation) {
      this.#stillWaiting(waitsFor(change))
      return
    }
    this.#situation = situation
    const style = this.#log.remarkStyle
    const timing = change.timing && { timing: change.timing, warnings: change.timing.warnings }
    this.say(
      trialLines(change, { style }, trials),
      explanationLines(change, {
        style,
        nowMs: this.#nowMs(),
        correction: `To see why: countersign show ${shortId(change.changeId)}`,
      }),
      nodeWarningLines(timing, style),
    )
  }

  away(error: CountersignError): void {
    const { message } = explain(error)
    if (this.#isInOutage) this.#stillWaiting(message)
    else this.#event(`${message} Trying again.`)
    this.#isInOutage = true
  }

  #stillWaiting(why: string): void {
    const nowMs = this.#nowMs()
    if (nowMs - this.#printedMs < this.#quietMs) return
    this.#quietMs = Math.min(2 * this.#quietMs, quietMs.most)
    const waited = lengthText(Math.round((nowMs - this.#beganMs) / 1000))
    this.#event(`Still waiting after ${waited}. ${why}`)
  }

  /** `atMs` is when it happened. A job that runs again also reports what happened before it began. */
  #event(text: string, atMs = this.#nowMs()): void {
    this.say(`${this.#log.remarkStyle.dim(timeText(atMs))}  ${escapeLine(text)}`)
  }
}
