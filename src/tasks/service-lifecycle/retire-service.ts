/** Retires a service, or continues an earlier run (docs/guides/service-lifecycle.md). */
import type { AuthorAccess } from '../../client/changes/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { findLeaverSecrets, type LeaverSecrets } from '../secret-exposure/index.js'
import type { LifecycleDialog } from './dialog.js'
import { findOpenRun, continueRun, writersOf, type ContinuedRun } from './earlier-runs.js'
import { readHoldings, refuseRunning, type Holdings } from './holdings.js'
import { findLeftBehind, refuseLeftBehind } from './left-behind.js'
import { findMoves } from './moves.js'
import { proposeParts, type ProposedParts, type ChangeTexts } from './propose-parts.js'
import { planRetirement, whatStays, lostOneWays } from './retirement.js'

type RetireOutcome =
  | ContinuedRun
  | {
      readonly kind: 'retired-already'
      readonly remarks: readonly string[]
      readonly exposure: LeaverSecrets['json']
    }
  | {
      readonly kind: 'proposed'
      readonly proposed: ProposedParts
      readonly exposure: LeaverSecrets['json']
    }

export async function retireService(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  name: string,
  { title, reason, ticket }: ChangeTexts = {},
): Promise<RetireOutcome> {
  const holdings = await readHoldings(access, name)
  refuseRunning(holdings)
  const leftBehind = await findLeftBehind(access, holdings)
  refuseLeftBehind(leftBehind)
  const earlier = await findOpenRun(access, dialog, holdings)
  if (earlier !== undefined) {
    for (const text of leftBehind.remarks) dialog.warn(escapeLine(text))
    return continueRun(access, dialog, holdings, earlier)
  }
  const parts = planRetirement(holdings)
  const { lines, json: exposure } = await findSecrets(access, holdings)
  const stays = [...whatStays(holdings, parts), ...lostOneWays(holdings), ...lines]
  if (parts.length === 0) return { kind: 'retired-already', remarks: stays, exposure }
  const removed = holdings.records.flatMap((one) => (one.status === 'removed' ? one.name : []))
  const proposed = await proposeParts(access, dialog, holdings, {
    title: title ?? `Retire ${name}`,
    reason,
    ticket,
    parts,
    remarks: [...stays, ...leftBehind.remarks],
    dependsOn: writersOf(holdings, removed),
  })
  return { kind: 'proposed', proposed, exposure }
}

async function findSecrets(
  access: AuthorAccess,
  { name, records, folders }: Holdings,
): Promise<LeaverSecrets> {
  const moves = await findMoves(access)
  const ids = records.flatMap((one) => (moves.some(({ id }) => id === one.name) ? [] : one.name))
  if (ids.length > 0) return findLeaverSecrets(access, { name, ids, folders })
  return {
    json: { secrets: [], areSecretsComplete: true },
    lines: [
      `The identity of ${name} also opens the secrets of its new name. Destroy the old key folders.`,
    ],
  }
}
