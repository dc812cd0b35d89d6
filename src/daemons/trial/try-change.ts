/** Reads an open change and the active values, tries them, and signs the result. */
import { isOpen, trialName } from '../../core/approval/index.js'
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { failure, ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { Author } from '../../client/changes/index.js'
import {
  composeAck,
  composeCheck,
  signAsync,
  type CountersignClient,
  type OpenedRevision,
} from '../../client/api/index.js'
import type { ChangeView, TrialView } from '../../domain/queries/index.js'
import { checkFindingsMax } from '../../domain/checks/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import {
  appendFindings,
  coverageOf,
  openWithAwaited,
  readLaterValues,
  readLatestValues,
} from '../runner/index.js'
import { plainText, shortened } from '../output-text.js'
import type { Observe } from './observe.js'
import type { TriedProgram } from './program.js'
import type { TrialOptions, TrialResult } from './trial.js'
import { tryRevision } from './try-revision.js'
import { cannotTell } from './verdict.js'

/** Time for all runs of one trial. Exceeded: the trial cannot tell. See docs/reference/limits.md#trials. */
export const trialMsMax = 600_000
/** A slow trial says after this time what it knows so far. */
const interimMs = 6000
const lineBytesMax = 400

interface TryOptions {
  readonly client: CountersignClient
  readonly program: TriedProgram
  readonly observe: Observe
  readonly author: Author
  readonly signer: AsyncSigner
  readonly signal: AbortSignal
}

export interface SignedTrial extends Pick<TrialResult, 'outcome'> {
  readonly changeId: string
  readonly revision: number
  readonly text: string
}

export async function tryChange(options: TryOptions, changeId: string): Promise<SignedTrial> {
  const { client, program, observe, author } = options
  // The index is from before the reading, so a write that the values lack outdates the result.
  const { revision: basedOn } = await client.getChange(changeId)
  const { change, opened, earlier } = await openWithAwaited(client, { ...author, changeId })
  const { required: isRequired, results } = requireTrial(change, author.person)
  const active = await readLatestValues(client, program.reading, author.person)
  const later = await readLaterValues(client, program.reading, active, { opened, earlier })
  const sign = (result: TrialResult, interim = false): Promise<SignedTrial> =>
    signResult(options, { opened, basedOn }, result, interim)

  let soFar: TrialResult | undefined
  const progress: TrialOptions['progress'] = (clause, findings) => {
    const sentence = `Still waiting for a verdict: ${clause}.`
    soFar = { ...cannotTell(clause, findings), sentence, remarks: [] }
  }
  const done = new AbortController()
  // An earlier verdict says more than an interim one.
  const isFirst = !results.some((one) => one.program === program.id)
  const interim = pause(interimMs, done.signal)
    .then(() =>
      isFirst && !done.signal.aborted && soFar !== undefined ? sign(soFar, true) : undefined,
    )
    .catch(() => undefined)
  const timeUp = AbortSignal.timeout(trialMsMax)
  const signal = AbortSignal.any([options.signal, timeUp])
  const result = await tryRevision(
    { program, observe, signal, isRequired, progress },
    { opened, earlier, active, later },
  )
    .catch((thrown: unknown): TrialResult => {
      if (options.signal.aborted)
        throw new CountersignError('CANCELLED', 'The trial was interrupted.')
      // All replicas have the same plan, so its mistake belongs in the review.
      if (thrown instanceof CountersignError && thrown.code === 'INPUT_INVALID') {
        const why = `the trial of ${program.service} could not be set up`
        return { ...cannotTell(why, [{ level: 'note', message: thrown.message }]), remarks: [] }
      }
      if (!timeUp.aborted) throw thrown
      return {
        ...cannotTell(`the trial takes more than ${trialMsMax / 60_000} minutes`),
        remarks: [],
      }
    })
    .finally(() => {
      done.abort()
    })
  await interim
  return sign(result)
}

function requireTrial(change: ChangeView, service: string): TrialView {
  const id = shortId(change.changeId)
  if (!isOpen(change))
    throw new CountersignError('NOT_OPEN', `Change ${id} is ${change.state}, and takes no trial.`)
  const trial = change.trials?.find((one) => one.service === service)
  if (trial !== undefined) return trial
  throw failure(
    'NOT_A_CHECKER',
    `Change ${id} writes nothing in the scope of ${service}.`,
    'Name another change.',
  )
}

async function signResult(
  { client, program, author, signer, signal }: TryOptions,
  { opened, basedOn }: { readonly opened: OpenedRevision; readonly basedOn: number },
  result: TrialResult,
  interim: boolean,
): Promise<SignedTrial> {
  const { changeId, revision } = opened.body
  const { outcome } = result
  const text = textOf(result)
  const { value: change } = await client.getChange(changeId, { signal })
  const awaited = change.trials?.find(({ service }) => service === author.person)?.awaited ?? []
  const notAfter = await client.notAfter()
  const check = {
    ...author,
    notAfter,
    change,
    basedOn,
    name: trialName,
    program: program.id,
    awaits: outcome === 'pass' ? awaited.filter((other) => other !== program.id) : [],
    interim,
    outcome,
    text,
    ...coverageOf(opened, program.reading, outcome === 'pass'),
  }
  const signed = await signAsync(composeCheck(check), signer)
  if ((await client.reportCheck(signed, { signal }).catch(ignoring('KEY_PENDING'))) === undefined) {
    // The key of a renamed service has had no `join` to acknowledge it.
    await client.acknowledge(await signAsync(composeAck({ ...author, notAfter }), signer), {
      signal,
    })
    // The nodes would repeat their refusal for the same bytes.
    const again = composeCheck({ ...check, notAfter: notAfter - 1 })
    await client.reportCheck(await signAsync(again, signer), { signal })
  }
  return { changeId, revision, outcome, text }
}

/** Each part stays one line, so that a value cannot pose as a finding. */
function textOf({ sentence, remarks, findings }: TrialResult): string {
  const oneLine = (text: string): string => plainText(text).replaceAll('\n', ' ')
  const head = [sentence, ...remarks].map((line) => shortened(oneLine(line), lineBytesMax))
  const shown = findings
    .slice(0, checkFindingsMax)
    .map((one) => ({ ...one, message: oneLine(one.message) }))
  return appendFindings(head.join('\n'), shown, findings.length)
}
