import type { CountersignError } from '../../base/errors.js'
import { escapeLine } from '../terminal-text.js'

/** Includes the next step, because people read this later in a log. */
export function failureText({ code, message, details }: CountersignError): string {
  const next = typeof details['next'] === 'string' ? ` ${details['next']}` : ''
  return escapeLine(`${message.replace(/\.?$/, '.')}${next} (${code})`)
}
