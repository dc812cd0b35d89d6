/** `audit export --evidence`, and `audit verify` of its folder. */
import { statSync } from 'node:fs'
import path from 'node:path'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { commit, version } from '../../base/version.js'
import {
  findingLine,
  openLogSource,
  progressMs,
  reasonOf,
  trustInFolder,
} from '../../tasks/verify-log/index.js'
import { verifyEvidence, writeEvidence } from '../../tasks/evidence/evidence-folder.js'
import {
  buildName,
  cautionsOf,
  coveredText,
  evidenceFiles,
  goesAround,
  isWithoutReceipt,
  omissionTexts,
  omittedFrom,
  parseEnd,
  parsePrefix,
  parseScope,
  parseStart,
  proofLines,
  proofReveals,
  totalsOf,
  unendedText,
  type CheckedEvidence,
  type EvidenceCheck,
  type ProofSource,
  type ScopeTexts,
} from '../../tasks/evidence/index.js'
import { asJson } from '../../core/signing/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { isLogClosed } from './closed-log.js'
import { logAccessOf, newestLogUrl, resolveTrust, type TrustFlags } from './trust.js'
import { readRedactions, readRestrictions } from '../../client/changes/index.js'
import { standingPrefix } from '../../core/approval/index.js'

export async function exportEvidence(
  session: Session,
  place: string | undefined,
  folder: string,
  options: ScopeTexts & { readonly withProof?: boolean },
): Promise<void> {
  const { output, environment } = session
  const asked = parseScope(options)
  const hasProof = options.withProof === true
  const trust = trustInFolder(await session.cluster())
  let shownMs = environment.wallMs()
  const onProgress = (text: string): void => {
    if (environment.wallMs() - shownMs < progressMs) return
    shownMs = environment.wallMs()
    output.progress(text)
  }
  const { source, isPrivate } = await sourceOf(session, place)
  const lines = proofLines(source, asked, {
    version: buildName(version(), commit()),
    onProgress,
  })
  const check = await writeEvidence(session.resolve(folder), lines, trust, { isPrivate, hasProof })
  const unended = unendedText(asked, check.evidence?.scope ?? asked)
  if (unended !== undefined) output.warn(unended)
  const files = Object.values(evidenceFiles).filter(
    (name) => hasProof || name !== evidenceFiles.proof,
  )
  report(session, folder, check, () => [
    `wrote ${files.join(', ')} to ${escapeLine(folder)}`,
    hasProof
      ? proofReveals
      : 'An auditor can verify the list only if you export it with --with-proof. That reveals all paths, and redacted changes too.',
  ])
}

/** `isPrivate` is set if not everybody may read the log. */
async function sourceOf(
  session: Session,
  place: string | undefined,
): Promise<{ readonly source: ProofSource; readonly isPrivate: boolean }> {
  const { genesis, nodes } = await session.cluster()
  const address = place ?? (await newestLogUrl(session))
  const urls = nodes.map(({ status }) => `http://${status}/tlog`).filter((url) => url !== address)
  const others = place === undefined ? { urls, timeoutMs: session.eachNodeMs } : undefined
  const log = await openLogSource(address, session.resolve, logAccessOf(session), others)
  const client = await session.client()
  const [restrictions, redactions] = await Promise.all([
    readRestrictions(client),
    readRedactions(client),
  ])
  // A node's setting can open the log in spite of restrictions. A mirror does not say whether it does.
  const isPrivate =
    redactions.length > 0 ||
    (restrictions.length > 0 && (place !== undefined || (await isLogClosed(session, address))))
  const source: ProofSource = {
    signed: log.signed,
    genesis: asJson(genesis),
    restrictions: () => Promise.resolve(restrictions),
    redactions: () => Promise.resolve(redactions),
    standingChanges: async () => (await client.listChanges({ prefix: standingPrefix })).value,
    nodes: () => log.nodes(),
    part: (digest) => log.part(digest),
    read: (path) => client.get(path),
    hashes: (index) => log.hashes(BigInt(index)),
    async bundle(index) {
      for await (const leaves of log.bundles(BigInt(index))) return leaves
      throw badInput(`${address} has no leaves.`)
    },
    receipt: (changeId) =>
      client.receipt(changeId, { level: 'certified' }).catch((thrown: unknown) => {
        if (isWithoutReceipt(CountersignError.from(thrown).code)) return null
        throw thrown
      }),
  }
  return { source, isPrivate }
}

/** Returns the folder if `name` is one, or is one of the files of evidence. */
export function evidenceFolderAt({ resolve }: Session, name: string): string | null {
  const isOwn = Object.values<string>(evidenceFiles).includes(path.basename(name))
  if (isOwn) return path.dirname(name)
  return isFolder(resolve(name)) ? name : null
}

function isFolder(file: string): boolean {
  try {
    return statSync(file).isDirectory()
  } catch {
    // Reading it as a file reports the reason.
    return false
  }
}

export async function verifyEvidenceFolder(
  session: Session,
  folder: string,
  options: TrustFlags & ScopeTexts,
): Promise<void> {
  const { since, until, prefix } = options
  const asked = definedFields({
    since: since === undefined ? undefined : parseStart(since),
    until: until === undefined ? undefined : parseEnd(until),
    prefix: prefix === undefined ? undefined : parsePrefix(prefix),
  })
  const trust = await resolveTrust(session, options)
  const check = await verifyEvidence(session.resolve(folder), trust, asked)
  report(session, folder, check, () => [
    `${session.output.style.green('valid')}  ${escapeLine(folder)}`,
    ...check.findings.map(findingLine),
  ])
}

/** Prints what valid evidence covers, after the lines of `first`. Throws PROOF_INVALID or PROOF_UNDECIDED. */
function report(
  { output, resolve }: Session,
  folder: string,
  { verdict, findings, evidence }: EvidenceCheck,
  first: () => readonly string[],
): void {
  const result = { verdict, folder: resolve(folder), findings, ...(evidence && factsOf(evidence)) }
  if (verdict === 'valid' && evidence !== null) {
    const { scope, signedAt } = evidence
    const totals = totalsOf(evidence).map(([name, count]) => `${name}: ${count}.`)
    output.result(result, () => [
      ...first(),
      '',
      coveredText(scope, signedAt),
      totals.join(' '),
      ...omissionTexts(evidence),
      ...cautionsOf(evidence),
      goesAround,
    ])
    return
  }
  const isInvalid = verdict === 'invalid'
  output.note(findings.map(findingLine), evidence && !isInvalid ? cautionsOf(evidence) : [])
  const what = isInvalid ? 'is not valid' : 'cannot be verified'
  const isOnlyShort = findings.every((one) => one.verdict === 'valid' || one.step === 'asked')
  const ifInvalid = isOnlyShort
    ? 'The list is genuine, but covers less than you asked for. Export it again with these --since, --until and --prefix, some minutes after the period has ended.'
    : 'Do not rely on this list. Export it again, from another node if it fails again.'
  const next = isInvalid
    ? ifInvalid
    : 'Treat the list as not verified. Supply what is missing, or export it again.'
  throw new CountersignError(
    isInvalid ? 'PROOF_INVALID' : 'PROOF_UNDECIDED',
    `The evidence in ${folder} ${what}: ${reasonOf(verdict, findings)}.`,
    { details: { verdict, findings, next } },
  )
}

function factsOf(evidence: CheckedEvidence) {
  const { scope, origin, first, size, root, signedAt, rows } = evidence
  return {
    ...scope,
    origin,
    first: String(first),
    size: String(size),
    root,
    signedAt,
    rows: rows.length,
    hasProof: evidence.hasProof,
    omitted: { ...omittedFrom(evidence) },
  }
}
