import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { receiptBytesMax, type ProvenLevel, type Trust } from '../../core/audit/receipt/index.js'
import { textBytes } from '../../base/text.js'
import type { DeploymentClaim, DeploymentApproval } from '../../domain/deployments/index.js'
import {
  digestClaim,
  releaseClaim,
  verifyApproval,
  whyTooOld,
} from '../../tasks/pipeline-gate/index.js'
import { resolveTrust, type TrustFlags } from '../audit/trust.js'
import type { OpenSession } from '../command-module.js'
import { approvalJson, approvalLines, policyOption, provenLevelOption } from './approval.js'
import { artifactArgument, readTarget, targetOption, usualReceiptFile } from './artifact.js'
import { readBytes } from '../../domain/formats/index.js'
import { badInput, failure, usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { restoreOption } from '../shared-options.js'
import { parseTime, timeText } from '../../base/time-text.js'
import { shellWord } from '../terminal-text.js'
import {
  addManifestOptions,
  loadManifest,
  refuseWithoutManifest,
  type ManifestOptions,
} from './manifest.js'
import { planOption, readArtifactOrPlan } from './read-plan.js'

interface Options extends TrustFlags, ManifestOptions {
  readonly for: string
  readonly receipt: string
  readonly maxAge?: string
  readonly plan?: string
  readonly level: ProvenLevel
}

export function define(command: Command, open: OpenSession): void {
  command.argument(...artifactArgument).requiredOption(...targetOption)
  addManifestOptions(command)
    .addOption(planOption())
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
      const { receipt: name, level, maxAge } = options
      const maxAgeMs = maxAge === undefined ? Infinity : parseTime(maxAge)
      const claim = await claimOf(session, text, options)
      const receipt = { name, bytes: await readReceipt(session, name) }
      const trust = await trustOf(session, options)
      const approval = verifyApproval(receipt, { trust, level }, claim)
      const nowMs = environment.wallMs()
      refuseEnded(approval, nowMs)
      if (maxAge !== undefined) refuseOld(approval, maxAge, { nowMs, maxAgeMs })
      output.result(approvalJson(approval, name), () =>
        approvalLines(approval, name, { style: output.style, nowMs }),
      )
      output.note(
        `A receipt cannot show a later ${options.manifest ? 'release or ' : ''}revocation. ${maxAge === undefined ? 'Limit its age with --max-age, or ask' : 'To be sure, ask'} the cluster with \`countersign gate\`.`,
      )
    })
}

const remarks = `
Works offline, so it cannot know whether the approval was revoked since. Exit codes:
   0  approved
   1  the receipt is for another digest, plan, release or target
   3  the file is not a receipt
   9  the receipt is not valid
  10  cannot tell: something is missing
  13  older than --max-age, or dated more than a minute ahead
  16  the receipt shows that the approval was revoked, or has ended`

async function claimOf(session: Session, text: string, options: Options): Promise<DeploymentClaim> {
  const target = readTarget(options.for)
  refuseWithoutManifest(options)
  return options.manifest === true
    ? releaseClaim((await loadManifest(session, text, options)).release)
    : digestClaim({ target, ...(await readArtifactOrPlan(session, text, options.plan)) })
}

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

function refuseEnded({ endsAt = Infinity, deployment }: DeploymentApproval, nowMs: number): void {
  if (nowMs < endsAt) return
  const { target, digest } = deployment
  throw failure(
    'DEPLOYMENT_REVOKED',
    `The approval was temporary, and ended at ${timeText(endsAt)}.`,
    'If it was extended, `countersign gate` writes the newer receipt.',
    { target, digest },
  )
}

function refuseOld(
  approval: DeploymentApproval,
  maxAge: string,
  age: Parameters<typeof whyTooOld>[1],
): void {
  const message = whyTooOld(approval, age)
  if (message === null) return
  const { signed, restoredAt, changeId } = approval
  const earlier =
    signed === null && restoredAt === undefined
      ? 'Use the receipt from before the restore: it still verifies, and has the age. '
      : ''
  const next = `${earlier}For a fresh approval and its receipt, run \`countersign gate\` with --max-age ${shellWord(maxAge)}.`
  throw failure('APPROVAL_TOO_OLD', message, next, { changeId })
}
