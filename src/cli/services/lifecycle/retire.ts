/** `countersign services retire` (docs/guides/service-lifecycle.md). */
import type { Command } from 'commander'
import type { OpenSession } from '../../command-module.js'
import { findLeaverSecrets, type LeaverSecrets } from '../../people/leaver-secrets.js'
import type { Session } from '../../session.js'
import { addTextOptions, type TextOptions } from '../../shared-options.js'
import { escapeLine } from '../../terminal-text.js'
import { continueRun, findOpenRun, writersOf } from './earlier-runs.js'
import { readHoldings, refuseRunning, type Holdings } from './holdings.js'
import { findLeftBehind, refuseLeftBehind } from './left-behind.js'
import { findMoves } from './moves.js'
import { proposeParts } from './propose-parts.js'
import { lostOneWays, planRetirement, whatStays } from './retirement.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<service>', 'its name, or its prefix for one environment'))
    .addHelpText('after', remarks)
    .action((name: string, options: TextOptions) => retire(open(), name, options))
}

const remarks = `
Stop its units first. This removes the service, revokes its keys, deletes its
settings, and takes it out of rules, schemas and standing approvals. Its history
stays, and its name cannot be used again.`

async function findSecrets(
  session: Session,
  { name, records, folders }: Holdings,
): Promise<LeaverSecrets> {
  const moves = await findMoves(session)
  const ids = records.flatMap((one) => (moves.some(({ id }) => id === one.name) ? [] : one.name))
  if (ids.length > 0) return findLeaverSecrets(session, { name, ids, folders })
  return {
    json: { secrets: [], areSecretsComplete: true },
    lines: [
      `The identity of ${name} also opens the secrets of its new name. Destroy the old key folders.`,
    ],
  }
}

async function retire(
  session: Session,
  name: string,
  { title, reason }: TextOptions,
): Promise<void> {
  const holdings = await readHoldings(session, name)
  refuseRunning(holdings)
  const leftBehind = await findLeftBehind(session, holdings)
  refuseLeftBehind(leftBehind)
  const earlier = await findOpenRun(session, holdings)
  if (earlier !== undefined) {
    for (const text of leftBehind.remarks) session.output.warn(escapeLine(text))
    return continueRun(session, holdings, earlier)
  }
  const parts = planRetirement(holdings)
  const { lines, json } = await findSecrets(session, holdings)
  const stays = [...whatStays(holdings, parts), ...lostOneWays(holdings), ...lines]
  if (parts.length === 0) {
    session.output.result({ changes: [], remarks: stays, ...json }, () =>
      [`${name} is retired already.`, ...stays].map(escapeLine),
    )
    return
  }
  const removed = holdings.records.flatMap((one) => (one.status === 'removed' ? one.name : []))
  await proposeParts(session, holdings, {
    title: title ?? `Retire ${name}`,
    reason,
    parts,
    remarks: [...stays, ...leftBehind.remarks],
    json,
    dependsOn: writersOf(holdings, removed),
  })
}
