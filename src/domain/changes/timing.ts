/** What the terminal, the page and MCP make of a node's forecast for a change. */
import type { PreviewView } from '../queries/index.js'
import { escapeLine } from '../wording/index.js'

/** Returns undefined if there is nothing to say, apart from warnings. */
export function timingText({ timing }: Pick<PreviewView, 'timing'>): string | undefined {
  return timing?.notes.length ? escapeLine(timing.notes.join(' ')) : undefined
}

/**
 * Returns the result of a preview, which is also a refusal if the change would expire before it can become active. The
 * nodes accept such a change, because no replicated rule looks ahead. A job that nobody attends goes on if people can
 * still clear the way, as by lifting a freeze.
 */
export function timelyResult(
  { result, timing }: Pick<PreviewView, 'result' | 'timing'>,
  isUnattended = false,
): PreviewView['result'] {
  const refusal = timing?.refusal
  if (result.kind === 'refused' || refusal === undefined) return result
  return isUnattended && refusal.details?.['isFinal'] !== true
    ? result
    : { kind: 'refused', refusal }
}
