/** A person's account in another system, such as `github:bob`. */
import { limits } from '../limits.js'
import { every, invalid, isId, type FormCheck } from './shape.js'

/** Lower-case ASCII only, so that an account has one spelling and cannot look like another. */
export function isAccount(text: string): boolean {
  const colon = text.indexOf(':')
  if (colon < 0 || text.length > limits.accountBytesMax) return false
  const name = text.slice(colon + 1)
  return isId(text.slice(0, colon)) && name !== '' && every(name, isVisibleAndNotUpper)
}

function isVisibleAndNotUpper(c: number): boolean {
  return c > 0x20 && c < 0x7f && (c < 0x41 || c > 0x5a)
}

export const account: FormCheck = (value, at) =>
  typeof value === 'string' && isAccount(value)
    ? null
    : invalid(
        at,
        `must be an account such as github:bob, in lower-case ASCII, at most ${limits.accountBytesMax} characters`,
      )
