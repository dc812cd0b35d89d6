import { isAccount, type Person } from '../../core/approval/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { usage } from '../../base/failures.js'

/** Returns the canonical spelling: lower case, with percent escapes for everything but visible ASCII. */
export function spellAccount(text: string): string {
  const escape = (characters: string): string =>
    Buffer.from(characters).toString('hex').replace(/../g, '%$&')
  return text.toLowerCase().replace(/[^!-~]+/g, escape)
}

/** Returns the canonical accounts, sorted and without duplicates. Throws USAGE. */
export function readAccounts(texts: readonly string[] = []): string[] {
  const accounts = texts.map((text) => {
    const account = spellAccount(text.trim())
    if (isAccount(account)) return account
    throw usage(
      `"${text}" is not an account.`,
      'Write SYSTEM:NAME, e.g. github:bob, gitlab:bob or jenkins:bob.',
    )
  })
  return [...new Set(accounts)].sort(compareCodeUnits)
}

/** Replaces the person's accounts. Throws USAGE. */
export function withAccounts(person: Person, texts: readonly string[]): Person {
  const { accounts: _before, ...rest } = person
  if (texts.length === 0) return rest
  if (person.kind !== 'human')
    throw usage(`Only a human has accounts, and ${person.id} is not one.`)
  return { ...rest, accounts: readAccounts(texts) }
}
