/** Writes evidence for an auditor into a folder, and verifies such a folder (docs/guides/evidence.md). */
import { createReadStream, createWriteStream, type WriteStream } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { worstVerdict, type ProofFinding } from '../../core/audit/index.js'
import type { Trust } from '../../core/audit/receipt/index.js'
import { exists } from '../../base/durable-files.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, failure, outputFailure, readFailure } from '../../base/failures.js'
import { streamLines } from '../../base/text.js'
import { timeText } from '../../base/time-text.js'
import { commit, version } from '../../base/version.js'
import {
  buildName,
  checkProofLines,
  csvLines,
  differenceCsvLines,
  evidenceFiles,
  finding,
  isUnder,
  reportLines,
  type CheckedEvidence,
  type EvidenceCheck,
} from './index.js'

/**
 * Verifies the proof as an auditor would, and derives the other files from it. The proof reveals all paths, so it reaches
 * the disk only with `hasProof`. Leaves no file behind if it throws or the proof is invalid. Throws INPUT_INVALID, and
 * what `lines` throws. With `isPrivate`, only their owner can read the files, and the folder if it is new.
 */
export async function writeEvidence(
  folder: string,
  lines: AsyncIterable<string>,
  trust: Trust,
  { isPrivate, hasProof }: { readonly isPrivate: boolean; readonly hasProof: boolean },
): Promise<EvidenceCheck> {
  await makeEmptyFolder(folder, isPrivate ? 0o700 : 0o777)
  const fileOf = (name: keyof typeof evidenceFiles): string =>
    path.join(folder, evidenceFiles[name])
  const create = (name: keyof typeof evidenceFiles): WriteStream =>
    createWriteStream(fileOf(name), { mode: isPrivate ? 0o600 : 0o666 })
  let isKept = false
  try {
    if (hasProof) await pipeline(ended(lines), create('proof'))
    const check = await checkProofLines(hasProof ? linesIn(fileOf('proof')) : lines, trust, {
      hasProof,
    })
    if (check.evidence === null || check.verdict === 'invalid') return check
    await pipeline(csvLines(check.evidence), create('csv'))
    await pipeline(differenceCsvLines(check.evidence), create('differences'))
    await pipeline(reportLines(check.evidence), create('report'))
    isKept = true
    return check
  } finally {
    for (const name of isKept ? [] : Object.values(evidenceFiles)) {
      await rm(path.join(folder, name), { force: true })
    }
  }
}

async function makeEmptyFolder(folder: string, mode: number): Promise<void> {
  const names = await mkdir(path.dirname(folder), { recursive: true })
    .then(() => mkdir(folder, { recursive: true, mode }))
    .then(() => readdir(folder))
    .catch((thrown: unknown) => {
      throw outputFailure(folder, thrown)
    })
  const taken = Object.values(evidenceFiles).find((name) => names.includes(name))
  if (taken !== undefined) throw badInput(`${folder} already has ${taken}.`, 'Name a new folder.')
}

async function* ended(lines: AsyncIterable<string>): AsyncGenerator<string> {
  for await (const line of lines) yield `${line}\n`
}

async function* linesIn(file: string): AsyncGenerator<string> {
  try {
    yield* streamLines(createReadStream(file))
  } catch (thrown) {
    throw thrown instanceof CountersignError ? thrown : readFailure(file, thrown)
  }
}

/** What the auditor asked for. The evidence may cover more, but not less. */
export interface AskedEvidence {
  readonly since?: number
  readonly until?: number
  readonly prefix?: string
}

/** Throws INPUT_INVALID, PROOF_MALFORMED, or PROOF_UNDECIDED for a list without its proof. */
export async function verifyEvidence(
  folder: string,
  trust: Trust,
  asked: AskedEvidence = {},
): Promise<EvidenceCheck> {
  const proof = path.join(folder, evidenceFiles.proof)
  if (!(await exists(proof)) && (await exists(path.join(folder, evidenceFiles.csv)))) {
    throw failure(
      'PROOF_UNDECIDED',
      `This list cannot be verified, because its folder has no ${evidenceFiles.proof}.`,
      'Ask for an export with --with-proof. That file reveals all paths, and redacted changes too.',
      { verdict: 'undecided', findings: [] },
    )
  }
  const check = await checkProofLines(linesIn(proof), trust, { hasProof: true })
  const { evidence } = check
  if (evidence === null || check.verdict === 'invalid') return check
  const findings = [
    ...check.findings,
    ...checkAsked(evidence, check.reached, asked),
    await compare('list', path.join(folder, evidenceFiles.csv), csvLines(evidence), evidence),
    await compare(
      'report',
      path.join(folder, evidenceFiles.report),
      reportLines(evidence),
      evidence,
    ),
    await checkDifferences(folder, evidence),
  ]
  return { ...check, findings, verdict: worstVerdict(findings) }
}

/** Earlier releases did not write this file, and the list is complete without it. */
async function checkDifferences(
  folder: string,
  evidence: CheckedEvidence,
): Promise<ProofFinding<string>> {
  const name = evidenceFiles.differences
  const file = path.join(folder, name)
  if (await exists(file)) return compare('values', file, differenceCsvLines(evidence), evidence)
  return finding('values', 'valid', `the folder has no ${name}. A new export would have it`)
}

function checkAsked(
  { scope }: CheckedEvidence,
  reached: number,
  asked: AskedEvidence,
): ProofFinding<string>[] {
  const { since = scope.since, until = 0, prefix = scope.prefix } = asked
  const end = scope.until ?? reached
  const why = scope.until === null ? ', because it was exported before the period had ended' : ''
  const gaps = [
    since < scope.since && `it begins only at ${timeText(scope.since)}`,
    until > end && `it ends at ${timeText(end)} already${why}`,
    !isUnder(prefix, scope.prefix) && `it covers only ${scope.prefix}`,
  ].filter((gap) => gap !== false)
  if (gaps.length > 0) return [finding('asked', 'invalid', gaps.join(', and '))]
  const isAsked = Object.keys(asked).length > 0
  return isAsked ? [finding('asked', 'valid', 'it covers what you asked for')] : []
}

/** Line ends and the byte order mark do not count, because mail and version control change them. */
async function compare(
  step: string,
  file: string,
  expected: Generator<string>,
  evidence: CheckedEvidence,
): Promise<ProofFinding<string>> {
  const name = path.basename(file)
  const differs = (line: number): ProofFinding<string> => {
    const found = `line ${line} of ${name} is not what the proof gives`
    if (evidence.version === buildName(version(), commit())) return finding(step, 'invalid', found)
    const why = `it was edited, or version ${evidence.version} worded it differently. Verify it with that version`
    return finding(step, 'undecided', `${found}: ${why}`)
  }
  let number = 1
  for await (const line of linesIn(file)) {
    const next = expected.next()
    if (next.done === true || next.value.replace(/^\uFEFF|\r?\n$/g, '') !== line)
      return differs(number)
    number += 1
  }
  if (expected.next().done !== true) return differs(number)
  return finding(step, 'valid', `${name} is exactly what the proof gives`)
}
