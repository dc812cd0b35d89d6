/** Comments in the state machine's harness, and a story with comments and tickets. */
import type { Rule } from '../../../src/core/approval/index.js'
import {
  encodeDetached,
  payloadType,
  signBody,
  type Json,
  type JsonObject,
} from '../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../src/core/state-machine/index.js'
import { day, json, policy, rule, signerOf, type StateMachineHarness } from './harness.js'
import { approved } from './required-rollouts.js'

export const tracker = 'https://tracker.example/browse/'
export const ticket = `${tracker}OPS-1`

export interface CommentFields {
  readonly text?: Json
  /** These replace or add to the fields of a valid body. */
  readonly body?: JsonObject
}

export function commentCommand(
  harness: StateMachineHarness,
  by: string,
  changeId: string,
  { text = 'Why?', body }: CommentFields = {},
): Extract<Command, { kind: 'submit' }> {
  const signer = signerOf(by)
  const change = harness.machine.reads.change(changeId)
  // The index is the salt, so that each comment is another message.
  const part = encodeDetached(text, harness.index.toString(16).padStart(32, '0'))
  const fields = {
    v: 1,
    clusterId: harness.clusterId,
    person: by,
    keyId: signer.keyId,
    notAfter: harness.machine.logTime + day,
    changeId,
    revision: change?.revision ?? 1,
    contentDigest: change?.contentDigest ?? '00'.repeat(32),
    seq: (change?.comments?.findLast(({ person }) => person === by)?.seq ?? 0) + 1,
    commentDigest: part.digest,
    ...body,
  }
  const envelope = signBody(payloadType('comment'), fields, signer)
  return { kind: 'submit', envelope, detached: [part.bytes] }
}

export function comment(...asked: Parameters<typeof commentCommand>): Applied {
  return asked[0].apply(commentCommand(...asked))
}

export const shopRules = (fields: Partial<Rule>): Record<string, Json> => ({
  '/sys/policies/shop': json(policy(rule('shop', ['/shop/**'], fields))),
})

/** Meets the rules of tickets and comments, and returns the change that was discussed. It needs feature level 14. */
export function discuss(harness: StateMachineHarness): string {
  const set = { '/shop/a': 1 }
  approved(harness, { set: shopRules({}) })
  const early = harness.propose({ by: 'alice', set: { '/shop/b': 1 }, activate: 'manual' }).changeId
  approved(harness, { set: shopRules({ ticket: [tracker], notify: ['shop'] }) })
  for (const by of ['bob', 'carol']) harness.approve(by, early)
  harness.activate('alice', early)
  harness.propose({ by: 'alice', set })
  harness.propose({ by: 'alice', set, ticket: 'https://elsewhere.example/1' })
  const { changeId, contentDigest } = harness.propose({ by: 'alice', set, ticket })
  comment(harness, 'bob', changeId, { body: { path: '/shop/a' } })
  comment(harness, 'alice', changeId, { text: 'It was too low.' })
  harness.revise(changeId, { by: 'alice', set: { '/shop/a': 2 }, ticket })
  comment(harness, 'agent', changeId, { body: { revision: 1, contentDigest } })
  const wrong = [{ path: '/shop/b' }, { revision: 3 }, { contentDigest }, { seq: 1 }]
  for (const body of wrong) comment(harness, 'bob', changeId, { body })
  comment(harness, 'bob', changeId, { text: '' })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  comment(harness, 'carol', changeId, { text: 'It works.' })
  return changeId
}
