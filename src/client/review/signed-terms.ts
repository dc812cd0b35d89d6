/** Words for terms of a proposal that the terminal and the page share. Each is safe to print. */
import type { Op, ProposeBody } from '../../approval/index.js'
import { sha256Hex } from '../../signing/index.js'
import { escapeLine } from './escape.js'

/** Nodes cannot know who started a job. They only keep the people that are named from approving. */
export function requestersText({ requestedBy, person }: ProposeBody): string | undefined {
  if (requestedBy === undefined) return undefined
  const these = requestedBy.length === 1 ? 'this account' : 'one of these accounts'
  return `${requestedBy.map(escapeLine).join(', ')}, as ${escapeLine(person)} claims. A person who is registered with ${these} cannot approve.`
}

/** Nobody can read a sealed value here, but its author and its approvers can compare that they have the same one. */
export function sealedTexts({ ops, rollback }: ProposeBody): readonly string[] {
  const textsOf = (list: readonly Op[], where: string): string[] =>
    list.flatMap((op) => {
      if (!('sealed' in op)) return []
      const { ciphertext, keyReference } = op.sealed
      const digest = sha256Hex(new TextEncoder().encode(ciphertext)).slice(0, 16)
      return `${escapeLine(op.path)}${where}: ciphertext ${digest}, key ${escapeLine(keyReference)}`
    })
  return [...textsOf(ops, ''), ...textsOf(rollback?.ops ?? [], ' in the rollback plan')]
}
