/** `countersign services retire` (docs/service-lifecycle.md). */
import type { Command } from 'commander'
import { isWithin } from '../../../approval/index.js'
import type { OpenSession } from '../../command-module.js'
import type { Session } from '../../session.js'
import { addTextOptions, type TextOptions } from '../../shared-options.js'
import { escapeLine } from '../../terminal-text.js'
import { readSecrets } from './copy-settings.js'
import { continueRun, findOpenRun, refuseRunning, writersOf } from './earlier-runs.js'
import { readHoldings } from './holdings.js'
import { findLeftBehind } from './left-behind.js'
import { proposeParts } from './propose-parts.js'
import { planRetirement, whatStays } from './retirement.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<service>', 'its name, or its prefix for one environment'))
    .addHelpText('after', remarks)
    .action((name: string, options: TextOptions) => retire(open(), name, options))
}

const remarks = `
Stop its units first. This removes the service, revokes its keys, deletes its
settings, and takes it out of rules, schemas and standing approvals. Its history
stays, and its name cannot be used again.`

async function retire(
  session: Session,
  name: string,
  { title, reason }: TextOptions,
): Promise<void> {
  const holdings = await readHoldings(session, name)
  refuseRunning(holdings)
  const earlier = await findOpenRun(session, holdings)
  const leftBehind = await findLeftBehind(await session.client(), holdings)
  if (earlier !== undefined) {
    for (const text of leftBehind) session.output.warn(escapeLine(text))
    return continueRun(session, holdings, earlier)
  }
  const parts = planRetirement(holdings)
  const secrets = (await readSecrets(session, holdings)).filter(
    ({ entry }) => !isWithin(holdings.folders, entry.path),
  )
  const stays = [
    ...whatStays(holdings, parts),
    ...secrets.map(
      ({ entry }) =>
        `Its identity still opens ${entry.path}. Destroy its key folders, or replace that secret.`,
    ),
  ]
  if (parts.length === 0) {
    session.output.result({ changes: [], remarks: stays }, () =>
      [`${name} is retired already.`, ...stays].map(escapeLine),
    )
    return
  }
  const removed = holdings.records.flatMap((one) => (one.status === 'removed' ? one.name : []))
  await proposeParts(session, holdings, {
    title: title ?? `Retire ${name}`,
    reason,
    parts,
    remarks: [...stays, ...leftBehind],
    dependsOn: writersOf(holdings, removed),
  })
}
