/**
 * The page's only path for signing an action on a change. It signs exactly what was shown, or nothing. The change is
 * read again first, because the page may have slept or lost its connection.
 */
import {
  composeAction,
  composeDecision,
  composeStage,
  notAfterBy,
  type Composed,
} from '../../client/api/in-browser.js'
import { consequenceOf, movedSince, type Consequence } from '../../domain/review/index.js'
import { meaningOf, type ChangeAction } from '../../domain/changes/index.js'
import { refuseUnread } from '../../domain/differences/index.js'
import type { ChangeAnswer } from '../../server/api/status-port/index.js'
import { failureOf, fetchJson, type Failure, type Settled } from '../http.js'
import { send, type PageSigner, type Submitted } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import { changePath, openAnswer, type OpenedChange } from './open-answer.js'
import { checkTexts } from './secret-texts.js'
import { signedText } from './signed-text.js'

interface Signing {
  readonly action: ChangeAction
  /** The change as it was shown in the prompt. */
  readonly shown: OpenedChange
  readonly signer: PageSigner
  /** Empty if there is no comment. */
  readonly comment: string
  /** The latest log time from the node. */
  readonly logTimeMs: number
  /** The expiry that the person was shown. Default: a day from now. */
  readonly notAfter?: number
  /** The effect that the person was shown. Nothing is signed if the effect has changed since. */
  readonly effect?: Consequence['effect']
  /** A further condition on the change as it is now. Nothing is signed unless it holds. */
  readonly isStillWanted?: (now: OpenedChange) => boolean
}

export type Signed =
  /** `text` says what was signed, and what it did. */
  | { readonly kind: 'signed'; readonly text: string }
  /** The signature had no effect, because the change is not what was shown any more. */
  | { readonly kind: 'moved'; readonly now: OpenedChange }
  | { readonly kind: 'failed'; readonly failure: Failure }

export interface NodeCalls {
  readonly read: (path: string) => Promise<Settled<ChangeAnswer>>
  readonly send: (message: Composed<object>, signer: PageSigner) => Promise<Settled<Submitted>>
}

const thisNode: NodeCalls = { read: (path) => fetchJson(path, { cache: 'no-store' }), send }

export async function signShown(signing: Signing, node: NodeCalls = thisNode): Promise<Signed> {
  const { action, comment } = signing
  const secret = checkTexts(
    action === 'reject' || action === 'rollback' ? { reason: comment } : { comment },
  )
  if (secret !== null) return failed(secret)
  const now = await readNow(signing, node)
  if (now.kind === 'failed') {
    const { code, message, retryable } = now.failure
    return failed({ code, message: `Nothing was signed. ${message}`, retryable })
  }
  if (
    isMoved(signing, now.value) ||
    hasOtherEffect(signing, now.value) ||
    signing.isStillWanted?.(now.value) === false
  ) {
    return { kind: 'moved', now: now.value }
  }
  const { nextSeq } = now.value.change
  const sent = await submit(signing, nextSeq, node)
  if (sent.kind === 'ready') {
    const { effect } = consequenceOf(action, now.value, signing.signer.person, momentText)
    return { kind: 'signed', text: signedText({ action, before: now.value, effect }, sent.value) }
  }
  // What has moved may then be the effect of this very signature.
  if (sent.failure.code === 'UNKNOWN_OUTCOME') return sent
  // If the change was modified between the two calls, report that: it explains more than the refusal.
  const after = await readNow(signing, node)
  return after.kind === 'ready' && isMoved(signing, after.value)
    ? { kind: 'moved', now: after.value }
    : sent
}

function isMoved({ shown, action }: Signing, now: OpenedChange): boolean {
  return movedSince(shown, now, action, momentText).length > 0
}

function hasOtherEffect({ action, signer, effect }: Signing, now: OpenedChange): boolean {
  return (
    effect !== undefined && effect !== consequenceOf(action, now, signer.person, momentText).effect
  )
}

async function readNow(
  { shown, signer }: Signing,
  node: NodeCalls,
): Promise<Settled<OpenedChange>> {
  const { changeId } = shown.change
  const answer = await node.read(changePath(changeId, signer.person))
  if (answer.kind === 'failed') return answer
  return openAnswer(answer.value, { changeId, clusterId: signer.clusterId })
}

/** `seq` comes from the fresh read, since the person may have signed in another window. */
async function submit(
  {
    action,
    shown,
    signer,
    comment,
    logTimeMs,
    notAfter = notAfterBy(Date.now(), logTimeMs),
  }: Signing,
  seq: number,
  node: NodeCalls,
): Promise<Settled<Submitted>> {
  const { clusterId, person, keyId } = signer
  const { change } = shown
  const head = { clusterId, person, keyId, notAfter }
  const signatory = { ...head, change, seq, ...(comment !== '' && { comment }) }
  try {
    refuseUnread(action, shown.opened)
    return await node.send(composed(action, signatory), signer)
  } catch (thrown) {
    return failed(failureOf(thrown))
  }
}

function failed(failure: Failure): { readonly kind: 'failed'; readonly failure: Failure } {
  return { kind: 'failed', failure }
}

function composed(
  action: ChangeAction,
  signatory: Omit<Parameters<typeof composeDecision>[0], 'decision'>,
): Composed<object> {
  switch (action) {
    case 'withdraw':
    case 'activate':
    case 'rollback':
      return composeAction({ ...signatory, action })
    case 'pause':
    case 'resume':
    case 'waive':
      return composeStage({ ...signatory, action })
    default:
      return composeDecision({ ...signatory, decision: action })
  }
}

export function actionLabel(action: ChangeAction, { change }: OpenedChange): string {
  return labels[meaningOf(action, change)]
}

const labels: Readonly<Record<ReturnType<typeof meaningOf>, string>> = {
  end: 'End now',
  suspend: 'Suspend',
  approve: 'Approve',
  reject: 'Reject',
  revoke: 'Revoke approval',
  ratify: 'Ratify',
  withdraw: 'Withdraw',
  activate: 'Activate',
  rollback: 'Roll back',
  pause: 'Pause',
  resume: 'Resume',
  waive: 'Pass without reports',
}
