/** What observers say, read from where each of them says it. */
import { CountersignError } from '../../src/base/errors.js'
import type { Outcome } from '../harness/process-cluster.js'

/** What an observer says. */
export interface Notice {
  /** A code from docs/errors.md, or the word in the report of the observer. */
  readonly code: string
  readonly says: string
  /** As the observer left it: its log line, its answer, its file. */
  readonly evidence: string
}

/** What the client library, or a node through it, refuses; undefined when nothing is refused. */
export async function refusalOf(attempt: () => unknown): Promise<Notice | undefined> {
  try {
    await attempt()
    return undefined
  } catch (error) {
    if (!(error instanceof CountersignError)) throw error
    const { code, message, details } = error
    return { code, says: message, evidence: JSON.stringify({ code, message, details }, null, 2) }
  }
}

/** What a command refuses; undefined when it succeeds. */
export function noticeOf(outcome: Outcome): Notice | undefined {
  if (outcome.ok) return undefined
  const { code, message } = outcome.error
  return { code, says: message, evidence: JSON.stringify(outcome.error, null, 2) }
}

/** What the status endpoint of a node refuses; undefined when it answers. */
export async function refusalAt(url: string): Promise<Notice | undefined> {
  const answer = await fetch(url)
  if (answer.ok) return undefined
  const evidence = await answer.text()
  const { error } = JSON.parse(evidence) as {
    readonly error: { readonly code: string; readonly message: string }
  }
  return { code: error.code, says: error.message, evidence: `GET ${url}\n${evidence}` }
}

/** What a node says in a line of its log: the code there, or the one that it is known by. */
export function noticeIn(line: string | undefined, knownAs?: string): Notice | undefined {
  if (line === undefined) return undefined
  const facts = JSON.parse(line) as Readonly<Record<string, string>>
  const { code = knownAs ?? '', msg = '', why, found } = facts
  return { code, says: why ?? found ?? msg, evidence: line }
}
