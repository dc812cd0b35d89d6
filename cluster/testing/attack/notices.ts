/** Reads an observer's report from an error, a command's output, an HTTP response or a log line. */
import { CountersignError } from '../../../src/base/errors.js'
import type { Outcome } from '../harness/process-cluster.js'

/** An observer's report that something is wrong. */
export interface Notice {
  /** A code from docs/reference/errors.md, or the keyword in the observer's report. */
  readonly code: string
  readonly says: string
  /** The observer's raw output: a log line, a response or a file. */
  readonly evidence: string
}

/** Returns the refusal that the client library or a node throws for `attempt`, or undefined if it succeeds. */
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

/** Returns the error of a command, or undefined if it succeeded. */
export function noticeOf(outcome: Outcome): Notice | undefined {
  if (outcome.ok) return undefined
  const { code, message } = outcome.error
  return { code, says: message, evidence: JSON.stringify(outcome.error, null, 2) }
}

/** Returns the error that a node's status port answers at this URL, or undefined on success. */
export async function refusalAt(url: string): Promise<Notice | undefined> {
  return refusalIn(await fetch(url), `GET ${url}`)
}

/** Returns the error in a node's answer over HTTP, or undefined on success. */
export async function refusalIn(answer: Response, asked = answer.url): Promise<Notice | undefined> {
  if (answer.ok) return undefined
  const evidence = await answer.text()
  const { error } = JSON.parse(evidence) as {
    readonly error: { readonly code: string; readonly message: string }
  }
  return { code: error.code, says: error.message, evidence: `${asked}\n${evidence}` }
}

/** Parses a line of a node's log. `knownAs` is the code to use if the line has none. */
export function noticeIn(line: string | undefined, knownAs?: string): Notice | undefined {
  if (line === undefined) return undefined
  const facts = JSON.parse(line) as Readonly<Record<string, string>>
  const { code = knownAs ?? '', msg = '', why, found } = facts
  return { code, says: why ?? found ?? msg, evidence: line }
}
