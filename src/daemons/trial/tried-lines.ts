/** Says how far a trial went, so that a pass claims no more than was checked. */
import { counted, firstFew } from '../../base/wording.js'
import type { TrialRun } from './observe.js'
import type { TriedProgram } from './program.js'
import { survivalMs } from './steps.js'

interface Secrets {
  readonly count: number
  /** The paths of those that the change writes. */
  readonly untried: readonly string[]
}

export function triedLines(
  { health }: Pick<TriedProgram, 'health'>,
  { steps, replies, standIns: { counts, assumed } }: TrialRun,
  { count, untried }: Secrets,
): readonly string[] {
  const start = health
    ? 'a start until healthy'
    : `a run of ${survivalMs / 1000} s without a health check`
  const tried = [
    ...steps.map(({ name }) => (name === 'validator' ? 'the validator' : start)),
    ...amount(replies.length, 'request'),
  ]
  const standIns = [
    ...amount(count, 'secret'),
    ...amount(counts.hosts, 'host name'),
    ...amount(counts.certificates, 'certificate'),
    ...amount(counts.files, 'file'),
  ]
  const unchecked = steps.some(({ failure }) => failure) ? [] : [...untried, ...assumed]
  return [
    `Tried: ${tried.join(', ')}.${standIns.length === 0 ? '' : ` Made up for the trial: ${standIns.join(', ')}.`}`,
    ...(unchecked.length === 0 ? [] : [`New, and taken on trust: ${firstFew(unchecked, 4)}.`]),
  ]
}

const amount = (count: number, noun: string): readonly string[] =>
  count === 0 ? [] : [counted(count, noun)]
