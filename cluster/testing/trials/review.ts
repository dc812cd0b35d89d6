/** Proposes a file, and reads what an approver sees of its trial. */
import { setTimeout as delay } from 'node:timers/promises'
import { openCheckResult } from '../../../src/client/api/index.js'
import type { ProcessCluster } from '../harness/process-cluster.js'
import { runProgram } from '../harness/program.js'
import { run } from '../outages/shop-cluster.js'
import type { Case } from './cases.js'
import type { LiveService } from './live-service.js'
import { secret } from './production.js'

type Change = Awaited<ReturnType<ProcessCluster['client']['getChange']>>['value']

/** These name what has put an error or a warning before the approvers. */
export const flags = ['import', 'validator', 'start', 'requests'] as const
export type Verdict = (typeof flags)[number] | 'passes' | 'cannot tell' | 'not tried'

export interface Review {
  readonly verdict: Verdict
  readonly text: string
  /** A finding stands at an edited line or setting. */
  readonly isPlaced?: boolean
  /** From the start of `import` until a node has the final result. */
  readonly seconds?: number
}

/** A trial runs at the lowest priority, so a busy machine can keep it waiting for long. */
const patienceMs = 300_000

export async function review(
  harness: ProcessCluster,
  service: LiveService,
  one: Case,
  side: 'after' | 'twin',
): Promise<Review> {
  const beganMs = performance.now()
  const proposed = await service.propose(one[side])
  if (!proposed.ok) {
    const { code, message } = proposed.error
    // A lost connection must not count as a caught mistake.
    return {
      verdict: code.endsWith('_INVALID') ? 'import' : 'not tried',
      text: `${code}: ${message}`,
    }
  }
  const change = await waitForTrial(harness, String(proposed.result['changeId']))
  const seconds = (performance.now() - beganMs) / 1000
  const result = change.trials?.[0]?.results.at(-1)
  const text = textOf(change)
  if (result) await checkShown(harness, change)
  await run(harness, 'withdraw', change.changeId, '--as=alice')
  if (!result) return { verdict: 'not tried', text: await service.machine.readOutput() }
  const edited = editedLines(service.fileOf(one.before), service.fileOf(one[side]))
  const places = [...text.matchAll(/^(?:error|warning) at (\S+)(?: in ".*?")?(?: line (\d+))?: /gm)]
  return {
    verdict: result.outcome === 'inconclusive' ? 'cannot tell' : verdictOf(result.outcome, text),
    text,
    isPlaced: places.some(([, at = '', line]) =>
      at.endsWith(one.file) ? edited.includes(Number(line)) : change.paths.includes(at),
    ),
    seconds,
  }
}

async function waitForTrial({ client }: ProcessCluster, changeId: string): Promise<Change> {
  const endMs = performance.now() + patienceMs
  for (;;) {
    const { value } = await client.getChange(changeId, { deadlineMs: patienceMs })
    const text = textOf(value)
    const isFinal = text !== '' && value.trials?.[0]?.isInterim !== true
    const cannotRun = value.trials?.[0]?.runner === 'no-isolation'
    if (isFinal || cannotRun || performance.now() > endMs) return value
    await delay(250)
  }
}

function textOf(change: Change): string {
  const result = change.trials?.[0]?.results.at(-1)
  return (result && openCheckResult(result).text) ?? ''
}

/** A result counts only if `countersign show` prints its verdict and its findings. */
async function checkShown({ directory }: ProcessCluster, change: Change): Promise<void> {
  const words = ['show', change.changeId, '--as=bob', `--dir=${directory}`, '--timeout=2m']
  const { stdout } = await runProgram(words)
  if (stdout.includes(secret)) throw new Error(`An approver sees the secret:\n${stdout}`)
  const [verdict = '', ...rest] = textOf(change).split('\n')
  const messages = rest.flatMap((line) => /^(?:error|warning)\b.*?: (.+)/.exec(line)?.[1] ?? [])
  const letters = (text: string): string => text.replaceAll(/\W/g, '')
  const missing = [verdict, ...messages].find((line) => !letters(stdout).includes(letters(line)))
  if (missing) throw new Error(`An approver does not see "${missing}":\n${stdout}`)
}

function verdictOf(outcome: string, text: string): Verdict {
  if (outcome === 'pass' && !/^(error|warning)\b/m.test(text)) return 'passes'
  if (/\bGET /.test(text)) return 'requests'
  return /^Tried: .*\bstart\b/m.test(text) ? 'start' : 'validator'
}

/** Returns the numbers of the lines from the first difference to the last. A removal counts at the next line. */
function editedLines(before: string, after: string): readonly number[] {
  const old = before.split('\n')
  const lines = after.split('\n')
  const first = lines.findIndex((line, at) => line !== old[at])
  const last = lines.findLastIndex((line, at) => line !== old[at + old.length - lines.length])
  return Array.from({ length: Math.max(1, last - first + 1) }, (_, n) => first + n + 1)
}
