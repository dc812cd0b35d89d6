/** Texts for signed fields of a proposal, shared by the terminal and the page. All are safe to print. */
import type { Op, ProposeBody } from '../../approval/index.js'
import { sha256OfText } from '../../signing/index.js'
import { escapeLine } from './escape.js'

/** Nodes cannot verify who started a job. They only prevent the named people from approving. */
export function requestersText({ requestedBy, person }: ProposeBody): string | undefined {
  if (requestedBy === undefined) return undefined
  const these = requestedBy.length === 1 ? 'this account' : 'one of these accounts'
  return `${requestedBy.map(escapeLine).join(', ')}, as ${escapeLine(person)} claims. A person who is registered with ${these} cannot approve.`
}

/**
 * Lists fingerprints of sealed values. Reviewers cannot read the values, but can compare fingerprints with the author.
 */
export function sealedTexts({ ops, rollback }: ProposeBody): readonly string[] {
  const textsOf = (list: readonly Op[], where: string): string[] =>
    list.flatMap((op) => {
      if (!('sealed' in op)) return []
      const { ciphertext, keyReference } = op.sealed
      const digest = sha256OfText(ciphertext).slice(0, 16)
      return `${escapeLine(op.path)}${where}: ciphertext ${digest}, key ${escapeLine(keyReference)}`
    })
  return [...textsOf(ops, ''), ...textsOf(rollback?.ops ?? [], ' in the rollback plan')]
}
