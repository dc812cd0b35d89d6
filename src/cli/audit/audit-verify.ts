import type { Command } from 'commander'
import {
  checkProof,
  leafHash,
  parseProofFile,
  type ProofFinding,
  type ProofFile,
  type ProofReport,
  type TrustPolicy,
  type ProofVerdict,
} from '../../core/audit/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { textBytes } from '../../base/text.js'
import {
  looksLikeReceipt,
  policyFor,
  receiptBytesMax,
  type ReceiptLevel,
} from '../../core/audit/receipt/index.js'
import { toHex } from '../../core/signing/index.js'
import { plainReason } from '../../domain/wording/index.js'
import {
  checkDivergence,
  checkNamedFile,
  checkStateFile,
  cosignatureJson,
  cosignatureLine,
  findingLine,
  looksLikeDivergence,
  looksLikeStateProof,
  mirroredNodes,
  provenStateLine,
  reasonOf,
} from '../../tasks/verify-log/index.js'
import type { ScopeTexts } from '../../tasks/evidence/index.js'
import { evidenceFolderAt, verifyEvidenceFolder } from './evidence.js'
import {
  resolveGenesis,
  resolveMirror,
  resolveTrust,
  resolveTrustPolicy,
  trustInResolved,
  type TrustFlags,
} from './trust.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import { readBytes, readJsonBytes } from '../../domain/formats/index.js'
import { levelOption, restoreOption } from '../shared-options.js'
import type { Session } from '../session.js'

interface Options extends ScopeTexts, TrustFlags {
  readonly leaf?: string
  readonly level?: ReceiptLevel
}

interface File {
  readonly name: string
  readonly bytes: Uint8Array
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<file>',
      'a receipt, a folder of evidence, a .tlog-proof file, a state proof, or diverged.json of a node',
    )
    .option('--policy <file>', 'trust policy: the logs and witnesses to trust')
    .option('--genesis <file>', 'genesis.json to trust (default: the one in the cluster folder)')
    .option(...restoreOption)
    .addOption(levelOption())
    .option('--leaf <file>', 'the bytes of the entry; needed for a .tlog-proof file')
    .option('--since <day>', 'evidence must cover this first day, in UTC')
    .option('--until <day>', 'evidence must cover this last day')
    .option('--prefix <path>', 'evidence must cover the paths under it')
    .addHelpText('after', remarks)
    .action(async (name: string, options: Options) => {
      const session = open()
      const folder = evidenceFolderAt(session, name)
      if (folder !== null) return verifyFolder(session, folder, options)
      if ((options.since ?? options.until ?? options.prefix) !== undefined) {
        throw usage('Only evidence has a period or a prefix.', 'Name the folder of the evidence.')
      }
      const bytes = textBytes(await readBytes(session.resolve(name), receiptBytesMax))
      await verifierOf(bytes)(session, { name, bytes }, options)
    })
}

const remarks = `
Works offline. Exit codes:
   0  valid
   2  wrong command line, genesis.json or trust policy
   3  the file is not a receipt or a proof
   8  not witnessed yet
   9  invalid
  10  cannot tell: something is missing`

function verifierOf(bytes: Uint8Array): typeof verifyProof {
  if (looksLikeStateProof(bytes)) return verifyState
  if (looksLikeDivergence(bytes)) return verifyDivergence
  return looksLikeReceipt(bytes) ? verifyReceipt : verifyProof
}

function verifyFolder(session: Session, folder: string, options: Options): Promise<void> {
  const { policy, genesis, level, leaf } = options
  if ((policy !== undefined && genesis !== undefined) || (level ?? leaf) !== undefined) {
    throw usage(
      'Evidence is verified with either --genesis or --policy, and without --level or --leaf.',
      'To require witnesses, name them in the trust policy.',
    )
  }
  return verifyEvidenceFolder(session, folder, options)
}

async function verifyReceipt(session: Session, file: File, options: Options): Promise<void> {
  const { policy, genesis, level, leaf } = options
  if ((policy !== undefined && genesis !== undefined) || leaf !== undefined) {
    throw usage(
      'A receipt is verified with either --genesis or --policy, and without --leaf.',
      'Use only `--genesis genesis.json` or only `--policy <file>`.',
    )
  }
  const trust = await resolveTrust(session, options)
  const { result, lines, failure } = checkNamedFile(file, trust, level)
  const { output } = session
  if (failure !== null) {
    output.note(lines)
    throw failure
  }
  output.result(result, () => [
    `${output.style.green('valid')}  ${escapeLine(file.name)}`,
    ...lines,
  ])
}

async function verifyDivergence(session: Session, { name, bytes }: File, options: Options) {
  const { policy, genesis, level, leaf } = options
  if ((policy ?? level ?? leaf) !== undefined) {
    throw usage(
      'The evidence of a diverged node is verified with genesis.json alone.',
      'Use only `--genesis <file>`.',
    )
  }
  const genesisBytes = await resolveGenesis(session, genesis)
  const trust = await trustInResolved(session, genesisBytes, options)
  const report = checkDivergence(bytes, genesisBytes, trust)
  printReport(session, name, report, report, () => [
    ...report.findings.map(findingLine),
    `${escapeLine(report.node)} signed a different history than its cluster`,
  ])
}

async function verifyState(session: Session, file: File, options: Options): Promise<void> {
  const trusted = await trustedBy(session, options)
  if (options.leaf !== undefined) throw usage('A state proof includes its leaf. Leave out --leaf.')
  const { proof, report } = checkStateFile(session.resolve(file.name), file.bytes, trusted)
  const { path, record, leaf, inclusion } = proof
  const result = { ...resultOf(inclusion, report, leafHash(leaf)), path, record }
  printReport(session, file.name, report, result, () => [
    provenStateLine(proof),
    ...proofLines(report),
  ])
}

async function verifyProof(
  session: Session,
  { name, bytes }: File,
  options: Options,
): Promise<void> {
  const trusted = await trustedBy(session, options)
  const { leaf } = options
  const proof = parseProofFile(bytes)
  if (proof.kind === 'refused') {
    throw new CountersignError(
      'PROOF_MALFORMED',
      `${session.resolve(name)}: ${plainReason(proof.why)}.`,
    )
  }
  const hash = leaf === undefined ? null : leafHash(await readJsonBytes(session.resolve(leaf)))
  const report = checkProof(proof.value, trusted(proof.value.checkpoint), hash)
  printReport(session, name, report, resultOf(proof.value, report, hash), () => proofLines(report))
}

/** A proof file does not show how the nodes have changed, but the mirror in the cluster folder does. */
async function trustedBy(
  session: Session,
  { policy, genesis, level }: Options,
): Promise<(checkpoint: ProofFile['checkpoint']) => TrustPolicy> {
  if (genesis !== undefined || level !== undefined) {
    throw usage(
      'A proof file is verified with a trust policy, not with --genesis or --level.',
      'Use `--policy <file>`.',
    )
  }
  const trusted = await resolveTrustPolicy(session, policy, { isOnline: false })
  const nodes = policy === undefined ? await mirroredNodes(resolveMirror(session, undefined)) : null
  return (checkpoint) => policyFor(checkpoint, trusted, nodes)
}

/** Prints the report, or throws if the file is not valid. `lines` is called only for a valid file. */
function printReport(
  { output }: Session,
  name: string,
  {
    verdict,
    findings,
  }: { readonly verdict: ProofVerdict; readonly findings: readonly ProofFinding<string>[] },
  result: object,
  lines: () => readonly string[],
): void {
  if (verdict !== 'valid') {
    output.note(findings.map(findingLine))
    const what = verdict === 'invalid' ? 'is not valid' : 'cannot be verified'
    const message = `${name} ${what}: ${reasonOf(verdict, findings)}.`
    throw new CountersignError(failureCodes[verdict], message, { details: { ...result } })
  }
  output.result(result, () => [`${output.style.green('valid')}  ${escapeLine(name)}`, ...lines()])
}

function proofLines({ findings, cosignatures }: ProofReport): readonly string[] {
  return [...findings.map(findingLine), ...cosignatures.map(cosignatureLine)]
}

const failureCodes: Readonly<Record<Exclude<ProofVerdict, 'valid'>, ErrorCode>> = {
  invalid: 'PROOF_INVALID',
  undecided: 'PROOF_UNDECIDED',
}

/** Sizes and indices are uint64, which JSON numbers cannot hold, so they are strings. */
function resultOf(
  { index, checkpoint }: ProofFile,
  { verdict, findings, cosignatures }: ProofReport,
  hash: Uint8Array | null,
) {
  return {
    verdict,
    origin: checkpoint.origin,
    size: String(checkpoint.size),
    root: toHex(checkpoint.root),
    index: String(index),
    leafHash: hash === null ? null : toHex(hash),
    findings,
    cosignatures: cosignatures.map(cosignatureJson),
  }
}
