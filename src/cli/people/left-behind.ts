/** Lists what is still open of the keys that a change revokes, or whose person it suspends or removes. */
import { openStates, type Governed, type PersonKey } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import type { Terms } from '../../client/api/invitations/index.js'
import type { WhatIf } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readRecords } from './invitation-records.js'
import { subjectText } from './invitation-subject.js'

interface Ending {
  /** The command that ends it. Null if the proposed change does. */
  readonly command: string | null
}

export interface LeftBehind {
  readonly changes: readonly (Pick<ChangeView, 'changeId' | 'title' | 'state'> & Ending)[]
  readonly invitations: readonly (Terms & Ending)[]
}

export async function findLeftBehind(
  session: Session,
  before: Governed,
  governed: Governed,
  whatIf: WhatIf,
): Promise<LeftBehind> {
  const keys = [...before.keys()].filter(({ keyId, status }) =>
    governed.key(keyId)?.status === status
      ? canSign(before, keyId) && !canSign(governed, keyId)
      : status === 'active',
  )
  if (keys.length === 0) return { changes: [], invitations: [] }
  const records = await Promise.all(keys.map(({ keyId }) => readRecords(session, { keyId })))
  const changes: LeftBehind['changes'][number][] = []
  for (const change of await changesSignedWith(session, keys)) {
    const { changeId, title, state } = change
    const isVoided = (await whatIf.predict(change)).effect === 'voided'
    changes.push({
      changeId,
      title,
      state,
      command: isVoided ? null : endingCommand(change, governed),
    })
  }
  return {
    changes,
    invitations: records
      .flatMap((found) => [...found.values()])
      .filter(
        ({ terms, withdrawal }) =>
          !withdrawal && !(terms.adds === 'person' && before.person(terms.id)),
      )
      .map(({ terms }) => ({ ...terms, command: `countersign invite ${terms.id} --withdraw` })),
  }
}

export function leftBehindLines({ changes, invitations }: LeftBehind): readonly string[] {
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [title, ...lines, '']
  const ending = ({ command }: Ending): string =>
    command === null ? '    It ends with this change.' : `    To end it: ${command}`
  return [
    ...section(
      'Open changes that were signed with a key that will no longer count:',
      changes.flatMap((one) => [
        `  ${shortId(one.changeId)}  ${one.state}  ${escapeLine(one.title)}`,
        ending(one),
      ]),
    ),
    ...section(
      'Open invitations, which work only while their key counts:',
      invitations.flatMap((one) => [
        `  for ${subjectText(one)}, until ${timeText(one.notAfter)}`,
        ending(one),
      ]),
    ),
  ]
}

function canSign(governed: Governed, keyId: string): boolean {
  const key = governed.key(keyId)
  return key?.status === 'active' && governed.person(key.person)?.status === 'active'
}

/** Looks at all open changes, so that a thief cannot hide one among many. */
async function changesSignedWith(
  session: Session,
  keys: readonly PersonKey[],
): Promise<readonly ChangeView[]> {
  const client = await session.client()
  const { value: open } = await client.listChanges({ states: openStates })
  const found: ChangeView[] = []
  for (const { changeId, author, revision } of open) {
    if (revision === 1 && !keys.some(({ person }) => person === author)) continue
    const { value: change } = await client.getChange(changeId)
    const signers = change.revisions.map(({ envelope }) => envelope.keyId)
    if (keys.some(({ keyId }) => signers.includes(keyId))) found.push(change)
  }
  return found
}

/** Only an owner can withdraw a change, and a rejection ends it only as a veto. Suspending its author always does. */
function endingCommand(change: ChangeView, governed: Governed): string {
  const id = shortId(change.changeId)
  const owner = [...governed.keys()].find(
    ({ keyId, person, uses }) =>
      change.explanation.mayWithdraw.includes(person) &&
      uses.includes('propose') &&
      canSign(governed, keyId),
  )
  if (owner !== undefined) return `countersign withdraw ${id} --as ${owner.person}`
  return change.rules.some(({ rule }) => (rule.veto ?? []).length > 0)
    ? `countersign reject ${id} --reason "Its key is revoked"`
    : `countersign person suspend ${escapeLine(change.author)}`
}
