/** The warning that a service could not start with a change. Nodes write it, and clients pick it out of the others. */
import type { Finding } from './subject.js'

export function startWarningOf({ severity, message, advice }: Finding): string {
  return `${severity === 'high' ? 'High risk: ' : ''}${message} ${advice}`.trimEnd()
}

/** Returns the beginning of such a warning, as "shop could not start with this". Undefined if it is only conditional. */
export function startWarningGist(warning: string): string | undefined {
  // eslint-disable-next-line local/no-sentence-matching -- Warnings travel as texts, and clients of other builds look for these words too.
  return /^(?:High risk: )?([^:.]+ (?:could|might) not start with (?:this|the choice)[^:]*):/.exec(
    warning,
  )?.[1]
}
