import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { receiptBytesMax, type ProvenLevel, type Trust } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { textBytes } from '../../base/text.js'
import type { DeploymentApproval } from '../../client/deployments/index.js'
import { resolveTrust, type TrustFlags } from '../audit/trust.js'
import type { OpenSession } from '../command-module.js'
import {
  approvalIn,
  approvalJson,
  approvalLines,
  policyOption,
  provenLevelOption,
} from './approval.js'
import {
  artifactArgument,
  readArtifact,
  readTarget,
  targetOption,
  usualReceiptFile,
} from './artifact.js'
import { readBytes } from '../../formats/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { restoreOption } from '../shared-options.js'
import { distanceText, parseTime, timeText } from '../../base/time-text.js'

interface Options extends TrustFlags {
  readonly for: string
  readonly receipt: string
  readonly maxAge?: string
  readonly level: ProvenLevel
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(...artifactArgument)
    .requiredOption(...targetOption)
    .option('--receipt <file>', 'the receipt that `gate` or `receipt` wrote', usualReceiptFile)
    .option('--max-age <time>', 'refuse an approval that is older than this, e.g. 24h')
    .option('--genesis <file>', 'genesis.json to trust (default: the one in the cluster folder)')
    .option(...policyOption)
    .option(...restoreOption)
    .addOption(provenLevelOption())
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      const session = open()
      const { environment, output } = session
      // Otherwise a closed pipe ends the program with 0, which here means "deploy".
      environment.outliveOutput()
      const { receipt: name, level, maxAge } = options
      const maxAgeMs = maxAge === undefined ? undefined : parseTime(maxAge)
      const target = readTarget(options.for)
      const { digest } = await readArtifact(session, text)
      const receipt = { name, bytes: await readReceipt(session, name) }
      const trust = await trustOf(session, options)
      const approval = approvalIn(receipt, { trust, level }, { target, digest })
      const nowMs = environment.wallMs()
      if (maxAgeMs !== undefined) refuseOld(approval, { nowMs, maxAgeMs })
      output.result(approvalJson(approval, name), () =>
        approvalLines(approval, name, { style: output.style, nowMs }),
      )
      output.note(
        `A receipt cannot show a later revocation. ${maxAge === undefined ? 'Limit its age with --max-age, or ask' : 'To be sure, ask'} the cluster with \`countersign gate\`.`,
      )
    })
}

const remarks = `
Works offline, so it cannot know whether the approval was revoked since. Exit codes:
   0  approved
   1  the receipt is for another digest or target
   3  the file is not a receipt
   9  the receipt is not valid
  10  cannot tell: something is missing
  13  older than --max-age, or dated more than a minute ahead
  16  the receipt shows that the approval was revoked`

async function readReceipt({ resolve }: Session, name: string): Promise<Uint8Array> {
  if (existsSync(resolve(name))) return textBytes(await readBytes(resolve(name), receiptBytesMax))
  throw badInput(
    `There is no receipt ${name}.`,
    'Name its file with --receipt. `countersign gate` writes one, and so does `countersign receipt CHANGE --out FILE`.',
  )
}

async function trustOf(session: Session, options: Options): Promise<Trust> {
  if (options.policy === undefined || options.genesis === undefined)
    return resolveTrust(session, options)
  throw usage('Use --genesis or --policy, not both.')
}

/** How far this machine's clock may be behind the cluster's. */
const clockSkewMs = 60_000

/** Checks the age of the approval, not of the file: a node issues fresh receipts even for undone changes. */
function refuseOld(
  { signed, changeId, deployment, restoredAt }: DeploymentApproval,
  { nowMs, maxAgeMs }: { readonly nowMs: number; readonly maxAgeMs: number },
): void {
  if (signed !== null && signed.at > nowMs + clockSkewMs) {
    const message = `The age of the approval is not known: it is dated ${timeText(signed.at)}, which is in the future.`
    const next = "Check this machine's clock, and the cluster's with `countersign status`."
    throw new CountersignError('APPROVAL_TOO_OLD', message, { details: { changeId, next } })
  }
  if (signed === null) {
    const isRestored = restoredAt === undefined
    const message = `The age of the approval is not known: ${isRestored ? 'it is from before a restore of the cluster' : 'a rollback brought it back'}.`
    const next = [
      isRestored
        ? 'Use the receipt from before the restore: it still verifies, and has the age.'
        : '',
      'A new receipt from `gate` has no age. To have the digest approved again, run',
      `\`countersign deployments revoke ${deployment.digest} --for ${deployment.target}\`, then \`countersign gate\` with --again.`,
    ]
      .join(' ')
      .trim()
    throw new CountersignError('APPROVAL_TOO_OLD', message, { details: { changeId, next } })
  }
  if (nowMs - signed.at <= maxAgeMs) return
  const message = `The approval is older than --max-age: it was given ${distanceText(signed.at, nowMs)}.`
  throw new CountersignError('APPROVAL_TOO_OLD', message, { details: { changeId } })
}
